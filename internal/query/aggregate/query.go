// Package aggregate answers questions about many records at once: counts, sums and percentiles by group, and which fields exist.
// It streams; its memory grows with the groups, not with the log.
//
//	query.go     what is asked
//	run.go       the pipeline from the files to the groups
//	extract.go   from lines to group keys and values, on all processors
//	groups.go    the groups and their limits
//	function.go  the table of functions; func_*.go has each
//	result.go    rows, sorted
//	fields.go    the names and types of all fields
package aggregate

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/format/units"
)

// A Spec is a query as it was typed.
type Spec struct {
	Funcs     []string // such as sum(gain); none means count
	By        []string // fields, each also several with commas
	Every     string   // a duration: group by time as well
	Sort      string   // a column: a function sorts largest first, a key smallest first; "" means by all keys
	Reverse   bool
	Limit     int // rows; 0 means all
	MaxGroups int // 0 means DefaultMaxGroups
}

// A Query is a parsed Spec.
type Query struct {
	funcs   []function
	columns []string // the keys, then the functions
	keys    int
	fields  []string // what is read of a record: the keys, then the functions' arguments
	every   time.Duration

	sort             int // a column
	descending       bool
	limit, maxGroups int
}

// Parse checks a query. The error is a [problem.List] of everything that is wrong, by the names of the flags.
func (s Spec) Parse() (Query, error) {
	var wrong problem.List
	q := Query{limit: s.Limit, maxGroups: cmp.Or(s.MaxGroups, DefaultMaxGroups)}
	if s.Every != "" {
		var err error
		if q.every, err = units.ParseDuration(s.Every); err != nil || q.every < time.Millisecond {
			wrong.Add("--every", s.Every, "is not a duration of at least 1ms", "1m")
		}
		q.columns = append(q.columns, "time")
	}
	for _, name := range SplitNames(s.By) {
		if name == "" {
			wrong.Add("--by", strings.Join(s.By, ","), "has an empty field name", "worker,level")
		} else if !slices.Contains(q.columns, name) {
			q.columns = append(q.columns, name)
		}
	}
	q.keys, q.fields = len(q.columns), slices.Clone(q.columns)
	if len(s.Funcs) == 0 {
		s.Funcs = []string{"count"}
	}
	for _, text := range SplitNames(s.Funcs) {
		if f, err := parseFunction(text); err != nil {
			wrong.Add("function", text, err.Error(), "count 'sum(gain)' 'p99(seconds)'")
		} else if !slices.Contains(q.columns[q.keys:], text) {
			q.add(text, f)
		}
	}
	if s.Sort != "" {
		if q.sort = q.column(s.Sort); q.sort < 0 {
			wrong.Add("--sort", s.Sort, "is not among the columns: "+strings.Join(q.columns, ", "), "")
		}
	}
	q.descending = (q.sort >= q.keys) != s.Reverse
	if s.Limit < 0 {
		wrong.Add("--limit", strconv.Itoa(s.Limit), "is a number of rows", "10")
	}
	if s.MaxGroups < 0 {
		wrong.Add("--max-groups", strconv.Itoa(s.MaxGroups), "is a number of groups", "1000000")
	}
	return q, wrong.Err()
}

func (q *Query) add(column string, f function) {
	if f.field != "" && !slices.Contains(q.arguments(), f.field) {
		q.fields = append(q.fields, f.field)
	}
	f.argument = slices.Index(q.arguments(), f.field)
	q.funcs, q.columns = append(q.funcs, f), append(q.columns, column)
}

func (q *Query) arguments() []string { return q.fields[q.keys:] }

// Charted returns the column to draw: the function that sorts the rows, or else the first. It is 0 if there is only one row.
func (q *Query) Charted() int {
	if q.keys == 0 {
		return 0
	}
	return max(q.sort, q.keys)
}

// column finds a column by its name, a function also in another spelling; -1 if there is none.
func (q *Query) column(name string) int {
	if i := slices.Index(q.columns, name); i >= 0 {
		return i
	}
	want, err := parseFunction(name)
	for i, f := range q.funcs {
		if err == nil && f.name == want.name && f.field == want.field {
			return q.keys + i
		}
	}
	return -1
}

// SplitNames splits lists at their commas, and trims the names.
func SplitNames(lists []string) (names []string) {
	for _, list := range lists {
		for name := range strings.SplitSeq(list, ",") {
			names = append(names, strings.TrimSpace(name))
		}
	}
	return names
}
