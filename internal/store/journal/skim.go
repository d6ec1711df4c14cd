package journal

import (
	"bytes"
	"encoding/json"
	"slices"
)

// At least one of catalogKeys occurs in every entry that does more than append to a file.
var catalogKeys = [][]byte{[]byte(`from":0,`), []byte(`head":`), []byte(`born":`), []byte(`closed":`), []byte(`retired":`), []byte(`staged":`)}

// Skim returns a state that is valid only for the generations of one log, and holds only bytes that have reached their file.
// It is much faster than Parse, since it decodes only the last of consecutive appends. A damaged journal gives an empty state.
func Skim(text []byte, path string) *State {
	s := NewState()
	lines := bytes.Split(text, newline)
	if len(lines) < 3 {
		return s
	}
	var head Header
	if parseLine(lines[0], &head) != nil || head.Format != Format || head.Version != Version {
		return s
	}
	lines = lines[1 : len(lines)-1]
	if e, ok := ParseEntry(lines[len(lines)-1]); !ok || e.Synced != e.N {
		lines = lines[:len(lines)-1] // an entry is written before its bytes
	}
	quoted, _ := json.Marshal(path)
	var needed [][]byte
	var appended bool
	for _, line := range lines {
		if !bytes.Contains(line, quoted) {
			continue
		}
		appends := !slices.ContainsFunc(catalogKeys, func(key []byte) bool { return bytes.Contains(line, key) })
		if appends && appended {
			needed = needed[:len(needed)-1]
		}
		needed, appended = append(needed, line), appends
	}
	for _, line := range needed {
		var e struct {
			Entry
			Runs   ignored `json:"runs"` // there may be thousands, and decoding them would be most of the work
			Packed ignored `json:"packed"`
		}
		if parseLine(line, &e) != nil || e.N == 0 {
			return NewState()
		}
		s.Apply(&e.Entry)
	}
	return s
}

type ignored struct{}

func (*ignored) UnmarshalJSON([]byte) error { return nil }
