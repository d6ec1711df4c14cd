package filter

import (
	"errors"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// ParseRouteExpr is [ParseExpr] for a handler's filter, which the writer applies to each record as it arrives. It refuses
// what would slow the writer down, or select other records than a later query does.
func ParseRouteExpr(text string) (*Expr, error) {
	p := &parser{text: text, now: time.Now()}
	e, err := p.parse()
	switch {
	case p.regexpCount > 0:
		return nil, errors.New("a handler cannot use ~ or !~, which would slow down all logging; use a word, or * as in msg=*timeout*")
	case err != nil:
		return nil, err
	case slices.Contains(e.Fields(), "time"):
		return nil, errors.New("a handler cannot compare time; rotate with every=, or read with logs --since")
	case slices.Contains(e.Fields(), wire.JobField):
		return nil, errors.New("a handler cannot compare " + wire.JobField + ", which only readers derive; read with logs --job")
	}
	return e, nil
}
