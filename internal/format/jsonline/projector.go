package jsonline

// A Projector shortens consecutive lines to the fields that their reader needs.
type Projector struct {
	picker *Picker
	line   []byte
}

// NewProjector returns a Projector for the named fields.
func NewProjector(names ...string) *Projector {
	picker := NewBodyPicker(names...)
	picker.copiesMembers = true
	return &Projector{picker: picker}
}

// Project returns a line with the same head and trailer, in which a [Picker] finds the same values for the names. It is valid
// until the next call. A line that is damaged, is not in the collector's layout, or has a logger that keepWhole accepts is
// returned as it is.
func (p *Projector) Project(line []byte, keepWhole func(logger []byte) bool) []byte {
	p.picker.members = p.picker.members[:0]
	p.picker.Pick(line)
	head, trailer, ok := p.picker.Ends()
	if !ok || keepWhole(head.Logger) {
		return line
	}
	p.line = append(p.line[:0], line[:head.RestOffset]...)
	p.line = append(p.line, p.picker.members...)
	p.line = append(p.line, line[trailer.Start:]...)
	return p.line
}
