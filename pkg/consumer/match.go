package consumer

import (
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
)

// filter joins the parts of a valid Config that choose records.
func (c Config) filter() filter.Filter {
	f := filter.Filter{Filter: c.Filter, Since: c.Since}
	for key, value := range c.Fields {
		f.Expr = filter.And(f.Expr, filter.Equal(key, value))
	}
	for _, text := range c.Where {
		condition, _ := filter.ParseCondition(text) // problems has checked it
		f.Expr = filter.And(f.Expr, condition)
	}
	expr, _ := filter.ParseExpr(c.FilterExpr, time.Now()) // likewise
	f.Expr = filter.And(f.Expr, expr)
	return f
}

func newMatcher(c Config) *filter.Matcher { return filter.NewMatcher(c.filter()) }
