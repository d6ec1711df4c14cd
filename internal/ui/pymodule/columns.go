package pymodule

import "github.com/logbraid/logbraid/internal/format/jsonline"

// columns reduces records to some of their fields. Without names it leaves them whole.
type columns struct {
	names  []string
	picker *jsonline.Picker
	found  []bool // parallel to names: whether any record had the field
	row    []byte // the last result of "of"
}

func newColumns(names []string) *columns {
	return &columns{names: names, picker: jsonline.NewPicker(names...), found: make([]bool, len(names))}
}

// of returns a JSON object with a member for each name, null if the record lacks it. The result is valid until the next
// call.
func (c *columns) of(line []byte) []byte {
	if len(c.names) == 0 {
		return line
	}
	c.picker.Pick(line) // the consumer has validated it
	c.row = append(c.row[:0], '{')
	for i, value := range c.picker.Values {
		c.row = append(jsonline.AppendString(c.row, c.names[i]), ':')
		if value == nil {
			c.row = append(c.row, "null,"...)
			continue
		}
		c.found[i] = true
		c.row = append(append(c.row, value...), ',')
	}
	c.row[len(c.row)-1] = '}'
	return c.row
}

// absent returns the names that no record had, if there was any record.
func (c *columns) absent() (names []string) {
	for i, name := range c.names {
		if c.row != nil && !c.found[i] {
			names = append(names, name)
		}
	}
	return names
}
