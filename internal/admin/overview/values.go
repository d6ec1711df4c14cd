package overview

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// These limits bound the memory of a FieldCounter to about 20 MB.
const (
	maxFields      = 200
	maxValues      = 400 // per field
	maxValueLength = 200 // bytes; also applies to names
)

// FieldCounter counts the fields of records and their most common values. The zero value is empty.
type FieldCounter struct {
	fields     map[string]*FieldStats
	lastFields []*FieldStats // the previous record's fields, in order; the next record mostly has the same
	lastIndex  int
	nameBuf    []byte

	trailer        jsonline.TrailerScanner
	logbraidFields *FieldCounter // all fields of the records of the app logbraid
	hasAppRecords  bool          // there are records of other apps

	Truncated bool // some fields exceeded the limits and were not counted
}

// A FieldStats holds the statistics of one record key. The name of a nested key contains dots.
type FieldStats struct {
	Name  string
	Count uint64 // records that have it
	// Truncated means that some values were too many or too long to count. The counts of its values are then lower bounds.
	Truncated    bool
	NumericCount uint64 // records in which its value is a number
	Min, Max     float64

	values map[string]*uint64 // counts by JSON text
}

// A Value is a field's value as JSON, with the number of records that have it.
type Value struct {
	JSON  string
	Count uint64
}

// Add counts a log line. In the collector's own records only the reserved keys count, unless the log has no other records.
// Otherwise the collector's settings would crowd out the program's fields.
func (v *FieldCounter) Add(line []byte) {
	if !v.trailer.Scan(line) || string(v.trailer.App) != wire.OwnLogger {
		v.hasAppRecords = true
		v.walk(line, v.visit)
		return
	}
	if v.logbraidFields == nil {
		v.logbraidFields = new(FieldCounter)
	}
	v.logbraidFields.walk(line, v.logbraidFields.visit)
	v.walk(line, func(name, value []byte) {
		if jsonline.IsReservedKey(string(name)) {
			v.visit(name, value)
		}
	})
}

func (v *FieldCounter) walk(line []byte, visit func(name, value []byte)) {
	if v.fields == nil {
		v.fields, v.nameBuf = map[string]*FieldStats{}, make([]byte, 0, maxValueLength)
	}
	v.lastIndex = 0
	jsonline.Walk(line, v.nameBuf, visit)
}

func (v *FieldCounter) visit(name, value []byte) {
	switch string(name) {
	case "time", "seq", "run", "stack": // different in every record, or shown elsewhere
		return
	}
	if value[0] == '{' {
		return // its fields are visited next
	}
	if v.lastIndex == len(v.lastFields) {
		v.lastFields = append(v.lastFields, nil)
	}
	f := v.lastFields[v.lastIndex]
	if f == nil || f.Name != string(name) {
		f = v.findOrAddField(name)
	}
	if f != nil {
		v.lastFields[v.lastIndex] = f
		v.lastIndex++
		f.add(value)
	}
}

func (v *FieldCounter) findOrAddField(name []byte) *FieldStats {
	if f := v.fields[string(name)]; f != nil {
		return f
	}
	if len(v.fields) == maxFields || len(name) > maxValueLength {
		v.Truncated = true
		return nil
	}
	f := &FieldStats{Name: string(name), values: map[string]*uint64{}}
	v.fields[f.Name] = f
	return f
}

func (f *FieldStats) add(value []byte) {
	f.Count++
	number := value[0] == '-' || '0' <= value[0] && value[0] <= '9'
	if number {
		f.NumericCount++
	}
	if n := f.values[string(value)]; n != nil {
		*n++
		return
	}
	if len(value) > maxValueLength {
		f.Truncated = true
		return
	}
	if len(f.values) == maxValues {
		f.dropRare()
	}
	text := string(value)
	f.values[text] = new(uint64(1))
	if !number {
		return
	}
	if x, err := strconv.ParseFloat(text, 64); err == nil && f.NumericCount == 1 {
		f.Min, f.Max = x, x
	} else if err == nil {
		f.Min, f.Max = min(f.Min, x), max(f.Max, x)
	}
}

// dropRare evicts at least the rarer half of the values.
func (f *FieldStats) dropRare() {
	counts := make([]uint64, 0, len(f.values))
	for _, n := range f.values {
		counts = append(counts, *n)
	}
	slices.Sort(counts)
	maps.DeleteFunc(f.values, func(_ string, n *uint64) bool { return *n <= counts[len(counts)/2] })
	f.Truncated = true
}

// MostCommon returns the field's values, the most common first.
func (f *FieldStats) MostCommon() []Value {
	all := make([]Value, 0, len(f.values))
	for text, n := range f.values {
		all = append(all, Value{text, *n})
	}
	slices.SortFunc(all, func(a, b Value) int { return cmp.Or(cmp.Compare(b.Count, a.Count), text.CompareNames(a.JSON, b.JSON)) })
	return all
}

// Fields returns the fields, the most common first.
func (v *FieldCounter) Fields() []*FieldStats {
	if v.logbraidFields != nil && !v.hasAppRecords {
		return v.logbraidFields.Fields()
	}
	return slices.SortedFunc(maps.Values(v.fields), func(a, b *FieldStats) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name))
	})
}
