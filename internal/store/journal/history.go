package journal

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

// History is what a journal says: a state that is on the disk for certain, and the commits that follow.
type History struct {
	Base  *State
	Later []*Entry
	// Synced is the last entry that is known to be on the disk, with what it states.
	Synced     uint64
	Boot       string    // see header
	Unreadable bool      // it has more lines, and does not just end in one that a kill has torn
	Last       time.Time // when the last entry was written
	// Damage is why the journal is not to be trusted; nil: it is whole, but perhaps for an end that a crash has torn. base is then
	// what can be read of the runs all the same.
	Damage error
	// Binary: it has the previous format, in which an entry was written after its bytes.
	Binary bool
}

// MarkSynced takes notice that everything up to an entry is on the disk.
func (h *History) MarkSynced(upTo uint64) {
	n := 0
	for n < len(h.Later) && h.Later[n].N <= upTo {
		h.Base.Apply(h.Later[n])
		n++
	}
	h.Later, h.Synced = slices.Delete(h.Later, 0, n), upTo
}

// Latest is the state after the last entry, whose bytes may still be on their way into the files. It uses h up.
func (h *History) Latest() *State {
	h.MarkSynced(math.MaxUint64)
	return h.Base
}

// Parse reads the text of a journal.
func Parse(text []byte) *History {
	if IsBinary(text) {
		return ParseBinary(time.Time{}, text)
	}
	h := &History{Base: NewState()}
	h.parse(text)
	return h
}

func (h *History) parse(text []byte) {
	first, text, _ := bytes.Cut(text, newline)
	var head Header
	if err := parseLine(first, &head); err != nil || head.Format != Format {
		h.Damage = errors.New("its first line is not a journal header")
		return
	}
	if head.Version != Version {
		h.Damage = fmt.Errorf("it has version %d, and this program supports version %d", head.Version, Version)
		return
	}
	h.Boot = head.Boot
	var list []*Entry
	synced := uint64(0)
	for len(text) > 0 {
		line, rest, whole := bytes.Cut(text, newline)
		e := &Entry{}
		if parseLine(line, e) != nil || e.N != uint64(len(list)+1) {
			// What a kill leaves is the beginning of a line. After a power cut there may be anything, and what follows was not on the
			// disk for certain.
			begin := []byte(`{"n":`)
			h.Unreadable = whole || !bytes.HasPrefix(line, begin[:min(len(begin), len(line))])
			break
		}
		list, text = append(list, e), rest
		synced, h.Last = max(synced, e.Synced), e.Time
	}
	if synced == 0 {
		h.Damage = errors.New("its first entry cannot be read")
	}
	for _, e := range list {
		if e.N > synced {
			h.Later = append(h.Later, e)
		} else {
			h.Base.Apply(e)
		}
	}
}

var newline = []byte{'\n'}
