package encode

import "strings"

// Detach copies the keys that l references, so that more fields can be added after the bytes that they alias have been
// reused.
func (l *Line) Detach() {
	for i := 1; i < len(l.names); i++ { // the first is a constant
		l.names[i] = strings.Clone(l.names[i])
	}
	if len(l.index) > 0 {
		clear(l.index)
		l.buildIndex()
	}
}
