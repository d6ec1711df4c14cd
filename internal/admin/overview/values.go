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

// The limits of a Values, which bound its memory to some 20 MB.
const (
	maxFields      = 200
	maxValues      = 400 // of a field
	maxValueLength = 200 // bytes; also of a name
)

// Values counts the fields of records, and their commonest values. The zero value is empty.
type Values struct {
	fields map[string]*Field
	last   []*Field // of the last record, in its order: the next one mostly has the same
	at     int
	name   []byte

	tail       jsonline.TailScanner
	own        *Values // of the records of the app logbraid, with all their fields
	hasProgram bool    // there are other records

	Unlisted bool // there are more fields
}

// A Field is a key that records have, with dots where it is nested.
type Field struct {
	Name  string
	Count uint64 // records that have it
	// Many says that it has more different values than are counted, or longer ones. The counts of its values are lower bounds then.
	Many     bool
	Numbers  uint64 // records in which it is one
	Min, Max float64

	values map[string]*uint64 // by their JSON
}

// A Value is the JSON of a field's value, with the number of its records.
type Value struct {
	JSON  string
	Count uint64
}

// Add counts a line of the log. Of the collector's records only the common keys count, unless there are no other records: its
// settings would crowd out the program's fields.
func (v *Values) Add(line []byte) {
	if !v.tail.Scan(line) || string(v.tail.App) != wire.OwnLogger {
		v.hasProgram = true
		v.walk(line, v.visit)
		return
	}
	if v.own == nil {
		v.own = new(Values)
	}
	v.own.walk(line, v.own.visit)
	v.walk(line, func(name, value []byte) {
		if jsonline.Reserved(string(name)) {
			v.visit(name, value)
		}
	})
}

func (v *Values) walk(line []byte, visit func(name, value []byte)) {
	if v.fields == nil {
		v.fields, v.name = map[string]*Field{}, make([]byte, 0, maxValueLength)
	}
	v.at = 0
	jsonline.Walk(line, v.name, visit)
}

func (v *Values) visit(name, value []byte) {
	switch string(name) {
	case "time", "seq", "run", "stack": // new in each record, or shown by other means
		return
	}
	if value[0] == '{' {
		return // its fields follow
	}
	if v.at == len(v.last) {
		v.last = append(v.last, nil)
	}
	f := v.last[v.at]
	if f == nil || f.Name != string(name) {
		f = v.field(name)
	}
	if f != nil {
		v.last[v.at] = f
		v.at++
		f.add(value)
	}
}

func (v *Values) field(name []byte) *Field {
	if f := v.fields[string(name)]; f != nil {
		return f
	}
	if len(v.fields) == maxFields || len(name) > maxValueLength {
		v.Unlisted = true
		return nil
	}
	f := &Field{Name: string(name), values: map[string]*uint64{}}
	v.fields[f.Name] = f
	return f
}

func (f *Field) add(value []byte) {
	f.Count++
	number := value[0] == '-' || '0' <= value[0] && value[0] <= '9'
	if number {
		f.Numbers++
	}
	if n := f.values[string(value)]; n != nil {
		*n++
		return
	}
	if len(value) > maxValueLength {
		f.Many = true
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
	if x, err := strconv.ParseFloat(text, 64); err == nil && f.Numbers == 1 {
		f.Min, f.Max = x, x
	} else if err == nil {
		f.Min, f.Max = min(f.Min, x), max(f.Max, x)
	}
}

// dropRare forgets the rarer half of the values, or more.
func (f *Field) dropRare() {
	counts := make([]uint64, 0, len(f.values))
	for _, n := range f.values {
		counts = append(counts, *n)
	}
	slices.Sort(counts)
	maps.DeleteFunc(f.values, func(_ string, n *uint64) bool { return *n <= counts[len(counts)/2] })
	f.Many = true
}

// Commonest returns the field's values, the commonest first.
func (f *Field) Commonest() []Value {
	all := make([]Value, 0, len(f.values))
	for text, n := range f.values {
		all = append(all, Value{text, *n})
	}
	slices.SortFunc(all, func(a, b Value) int { return cmp.Or(cmp.Compare(b.Count, a.Count), text.CompareNames(a.JSON, b.JSON)) })
	return all
}

// Fields returns the fields, the commonest first.
func (v *Values) Fields() []*Field {
	if v.own != nil && !v.hasProgram {
		return v.own.Fields()
	}
	return slices.SortedFunc(maps.Values(v.fields), func(a, b *Field) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name))
	})
}
