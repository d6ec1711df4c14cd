package handlerurl

import (
	"errors"
	"fmt"

	"github.com/logbraid/logbraid/internal/query/filter"
)

// ParseFilter parses a handler's filter expression. It returns nil for a blank one. The error is a single line.
func ParseFilter(text string) (*filter.Expr, error) {
	e, err := filter.ParseRouteExpr(text)
	var syntax *filter.SyntaxError
	if !errors.As(err, &syntax) {
		return e, err
	}
	if syntax.Offset >= len(text) {
		return nil, fmt.Errorf("at its end: %s", syntax.Reason)
	}
	return nil, fmt.Errorf("at %.20q: %s", text[syntax.Offset:], syntax.Reason)
}

// addFilter adds an expression, so that a record must pass each of several filter options.
func (s *Spec) addFilter(text string) error {
	e, err := ParseFilter(text)
	if e != nil {
		s.Expr = filter.And(s.Expr, e)
		s.ExprTexts = append(s.ExprTexts, text)
	}
	return err
}
