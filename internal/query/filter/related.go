package filter

import (
	"errors"
	"fmt"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
)

// The limits of a Relation: how many values it holds, and their total size.
const (
	MaxRelated      = 1_000_000
	maxRelatedBytes = 64 << 20
)

// ErrTooManyRelated comes when the matches have more values than a Relation holds.
var ErrTooManyRelated = errors.New("too many matches for --related")

// A Relation collects the values that the matches of a filter have in the field [Filter.Related], for one goroutine.
type Relation struct {
	field   string
	extract *Extraction
	values  map[string]struct{}
	size    int
	lacking uint64 // matches without a value
}

// NewRelation prepares for the matches of f.
func NewRelation(f Filter) *Relation {
	r := &Relation{field: f.Related, values: map[string]struct{}{}}
	if x := f.Extract; x != nil {
		r.extract = &Extraction{patterns: x.patterns, computations: x.computations} // without the conditions
	}
	return r
}

// Add takes a match. It does not keep line.
func (r *Relation) Add(line []byte) error {
	value, ok := r.valueOf(nil, line)
	if !ok {
		r.lacking++
		return nil
	} else if _, known := r.values[string(value)]; known {
		return nil
	}
	const advice = "narrow the filter, or choose a field with fewer values"
	r.size += len(value)
	if len(r.values) == MaxRelated {
		return fmt.Errorf("%w: more than %s values of %q; %s", ErrTooManyRelated, text.Count(MaxRelated), r.field, advice)
	} else if r.size > maxRelatedBytes {
		return fmt.Errorf("%w: more than %d MiB in the values of %q; %s", ErrTooManyRelated, maxRelatedBytes>>20, r.field, advice)
	}
	r.values[string(value)] = struct{}{}
	return nil
}

// valueOf returns a record's value in one spelling: 17, 17.0 and "17" are the same, as they are for trial=17. It may use scratch.
func (r *Relation) valueOf(scratch, line []byte) (value []byte, ok bool) {
	value = jsonline.Lookup(line, r.field)
	if value == nil && r.extract != nil {
		value = jsonline.Lookup(r.extract.Append(nil, line), r.field)
	}
	if value == nil || string(value) == "null" {
		return nil, false
	} else if value[0] == '"' {
		return jsonline.Unescape(value[1 : len(value)-1]), true
	} else if number, ok := jsonline.ParseDecimal(value); ok {
		return number.Append(scratch), true
	}
	if _, bad := jsonline.ScanValue(value, 0, jsonline.MaxDepth); bad != "" { // a filter also sees torn lines
		return nil, false
	}
	return jsonline.AppendCompact(scratch, value), true
}

// Filter returns the filter for the records that have one of the values. It makes the same fields as the first one. Add must not
// be called afterwards.
func (r *Relation) Filter() Filter {
	return Filter{Extract: r.extract, Test: func(line []byte) bool {
		var scratch [32]byte
		value, ok := r.valueOf(scratch[:0], line)
		_, known := r.values[string(value)]
		return ok && known
	}}
}

// Notes reports the matches that are related to nothing.
func (r *Relation) Notes() []string {
	if r.lacking == 0 {
		return nil
	}
	return []string{fmt.Sprintf("matches left out because they have no field %q for --related: %s", r.field, text.Count(r.lacking))}
}
