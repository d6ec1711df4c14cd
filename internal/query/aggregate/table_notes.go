package aggregate

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// hints explains an empty table, and the fields that no record has.
func (t *table) hints(ctx context.Context, log *reader.Log, f filter.Filter) ([]string, error) {
	if len(t.rows) > 0 {
		return log.ResolveHints(ctx, filter.NewHintsForMatches(f, slices.DeleteFunc(SplitNames(t.Columns), t.isKnown)...))
	}
	hints, err := log.ResolveHints(ctx, filter.NewHints(f, t.key...))
	if len(hints) == 0 && t.sawRecordWithoutKey {
		hints = append(hints, "no matching record has a value for "+strings.Join(t.key, " and "))
	}
	if len(hints) == 0 {
		hints = append(hints, t.separateRecordsHint(f))
	}
	return append(hints, log.OutOfRangeNote(ctx, f)), err
}

// separateRecordsHint returns the hint for an empty table whose filter tests several fields, such as a parameter and a score, or "".
func (t *table) separateRecordsHint(f filter.Filter) string {
	tested := slices.DeleteFunc(withoutRepeats(f.Expr.Fields()), func(name string) bool { return slices.Contains(t.key, name) })
	copied := slices.DeleteFunc(slices.Clone(tested), jsonline.IsReservedKey[string])
	if len(copied) == len(tested) && f.Level <= record.Trace {
		copied = copied[:max(len(copied)-1, 0)] // the record that has the last one gets the others
	}
	if len(copied) == 0 || len(t.key) == 0 || f.Derived.HasLookups() {
		return ""
	}
	return "one record must pass all filters; if their fields are in different records, add " + t.lookupExample(strings.Join(copied, ","))
}

// lookupExample returns the flag that copies a field to the other records with the table's key.
func (t *table) lookupExample(field string) string {
	return fmt.Sprintf("--lookup %q", field+" by "+strings.Join(t.key, ","))
}

// columnNotes returns the notes on the program's columns. Some may be empty.
func (t *table) columnNotes() []string {
	notes := []string{t.mixedRowsNote()}
	if t.splits.found {
		notes = append(notes, fmt.Sprintf("runs that began before and after a restart of the collector have logged the same %s, "+
			"and have separate rows; %s copies a field between them", strings.Join(t.key, ","), t.lookupExample("FIELD")))
	}
	if t.omittedColumn {
		notes = append(notes, fmt.Sprintf("a table has at most %s of the program's fields, with names of up to %s bytes; "+
			"to see one that was left out, name it in --columns", text.FormatCount(maxTableColumns), text.FormatCount(maxNameLength)))
	}
	return notes
}

// mixedRowsNote returns a warning if a field that most rows have once has several values in a row, or "". Once in each run, by
// the same call, also counts as once, since two searches of the same length give every row two values.
func (t *table) mixedRowsNote() string {
	for _, f := range t.columns {
		var once, mixed int
		for _, r := range t.rows {
			c := r.cell(f)
			if c.raw != nil && !c.repeats {
				once++
			}
			if c.differs {
				mixed++
			}
		}
		isParameter := 2*once > len(t.rows) && !jsonline.IsReservedKey(f.name) && f.name != "pid" // Python's records have one
		if mixed == 0 || !isParameter {
			continue
		}
		advice := "add a field that tells them apart to the key"
		if !slices.Contains(t.key, "run") {
			advice = fmt.Sprintf("%q keeps them apart", "table "+strings.Join(slices.Concat([]string{"run"}, t.key), ","))
		}
		return fmt.Sprintf("%q has several values in %s, and the last is shown; if several searches share a job, %s",
			f.name, english.Count(mixed, "row", "rows"), advice)
	}
	return ""
}

// splitKeys notices a key that has a row in two jobs only because the collector has restarted: a run that began before the restart
// and a later one have both logged it since.
type splitKeys struct {
	origins map[[2]string]string // by shared job and key, for the table's rows
	found   bool
}

// add takes one of the keys of a [tableRecord].
func (s *splitKeys) add(key []byte, sharedJob string, inTable bool) {
	if sharedJob == "" || s.found {
		return
	}
	origin, values, hasFields := bytes.Cut(key, []byte("\t"))
	id := [2]string{sharedJob, string(values)}
	if earlier, known := s.origins[id]; known {
		s.found = earlier != string(origin)
	} else if inTable && hasFields {
		s.origins[id] = string(origin)
	}
}
