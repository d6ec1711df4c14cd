package filter

import "github.com/logbraid/logbraid/internal/base/lazyregexp"

// misreadPrefix begins a note that the filter does not ask what the user meant, so that the answer is wrong. It is part of the text
// because notes reach the reader as text, also from another machine. A note about a filter that may well be meant literally has none.
const misreadPrefix = "not understood: "

// misreadPattern allows for the URLs that are put before a note from another machine.
var misreadPattern = lazyregexp.New(`^(\S+: )*` + misreadPrefix)

// IsMisread reports whether a note says that the question was not understood.
func IsMisread(note string) bool { return note != "" && misreadPattern.MatchString(note) }

func misread(note string) string { return misreadPrefix + note }

func misreadIf(certain bool, note string) string {
	if certain {
		return misread(note)
	}
	return note
}
