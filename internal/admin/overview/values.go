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
func (c *FieldCounter) Add(line []byte) {
	if !c.trailer.Scan(line) || string(c.trailer.App) != wire.OwnLogger {
		c.hasAppRecords = true
		c.walk(line, c.visit)
		return
	}
	if c.logbraidFields == nil {
		c.logbraidFields = new(FieldCounter)
	}
	c.logbraidFields.walk(line, c.logbraidFields.visit)
	c.walk(line, func(name, value []byte) {
		if jsonline.IsReservedKey(string(name)) {
			c.visit(name, value)
		}
	})
}

func (c *FieldCounter) walk(line []byte, visit func(name, value []byte)) {
	if c.fields == nil {
		c.fields, c.nameBuf = map[string]*FieldStats{}, make([]byte, 0, maxValueLength)
	}
	c.lastIndex = 0
	jsonline.Walk(line, c.nameBuf, visit)
}

func (c *FieldCounter) visit(name, value []byte) {
	switch string(name) {
	case "time", "seq", "run", "stack": // different in every record, or shown elsewhere
		return
	}
	if value[0] == '{' {
		return // its fields are visited next
	}
	if c.lastIndex == len(c.lastFields) {
		c.lastFields = append(c.lastFields, nil)
	}
	f := c.lastFields[c.lastIndex]
	if f == nil || f.Name != string(name) {
		f = c.findOrAddField(name)
	}
	if f != nil {
		c.lastFields[c.lastIndex] = f
		c.lastIndex++
		f.add(value)
	}
}

func (c *FieldCounter) findOrAddField(name []byte) *FieldStats {
	if f := c.fields[string(name)]; f != nil {
		return f
	}
	if len(c.fields) == maxFields || len(name) > maxValueLength {
		c.Truncated = true
		return nil
	}
	f := &FieldStats{Name: string(name), values: map[string]*uint64{}}
	c.fields[f.Name] = f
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
func (c *FieldCounter) Fields() []*FieldStats {
	if c.logbraidFields != nil && !c.hasAppRecords {
		return c.logbraidFields.Fields()
	}
	return slices.SortedFunc(maps.Values(c.fields), func(a, b *FieldStats) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name))
	})
}
