package aggregate

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// An accumulator is one function's state for one group. add is called for each value that is present and not null, in the
// order of the log, and must not keep it. result is called once, at the end; nil means that there was no value.
type accumulator interface {
	add(v *value)
	result() json.RawMessage
}

// A function is one column of results.
type function struct {
	name, field string
	argument    int  // index of field among the query's arguments; -1: count has none
	numeric     bool // it gets numbers only
	start       func(*groups) accumulator
}

var (
	functionParts  = regexp.MustCompile(`^([\w.]+)\s*(?:\(\s*(.*?)\s*\))?$`)
	percentileName = regexp.MustCompile(`^p(100|\d\d?(\.\d{1,4})?)$`)
	errFunction    = errors.New("is not one of count, sum, avg, min, max, distinct, or a percentile from p0 to p100 such as p99.9")
)

func parseFunction(text string) (function, error) {
	parts := functionParts.FindStringSubmatch(text)
	if parts == nil {
		return function{}, errFunction
	}
	f := function{name: strings.ToLower(parts[1]), field: parts[2], numeric: true}
	if f.field == "*" {
		f.field = ""
	}
	if word, field, _ := strings.Cut(f.field, " "); f.name == "count" && strings.EqualFold(word, "distinct") && field != "" { // as in SQL
		f.name, f.field = "distinct", strings.TrimSpace(field)
	}
	switch f.name {
	case "count":
		f.numeric, f.start = false, func(*groups) accumulator { return new(count) }
		return f, nil
	case "distinct":
		f.numeric, f.start = false, func(g *groups) accumulator { return &distinct{seen: &g.distinct} }
	case "sum":
		f.start = func(*groups) accumulator { return new(sum) }
	case "avg", "mean":
		f.start = func(*groups) accumulator { return new(average) }
	case "min":
		f.numeric, f.start = f.field != "time", func(*groups) accumulator { return &extreme{sign: -1} }
	case "max":
		f.numeric, f.start = f.field != "time", func(*groups) accumulator { return &extreme{sign: 1} }
	case "median":
		f.start = func(*groups) accumulator { return &percentile{percent: 50} }
	default:
		if !percentileName.MatchString(f.name) {
			return function{}, errFunction
		}
		percent, _ := strconv.ParseFloat(f.name[1:], 64) // the expression has checked it
		f.start = func(*groups) accumulator { return &percentile{percent: percent} }
	}
	if f.field == "" {
		return function{}, fmt.Errorf("needs a field: '%s(FIELD)'", f.name)
	}
	return f, nil
}
