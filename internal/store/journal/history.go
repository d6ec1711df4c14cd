package journal

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

// History is the content of a journal: Base, a state that is known to be on disk, and Later, the commits that follow it.
type History struct {
	Base  *State
	Later []*Entry
	// Synced is the last entry that is known to be on disk, together with the bytes that it describes.
	Synced     uint64
	Boot       string    // see Header.Boot
	Unreadable bool      // parsing stopped at a bad line, other than a last line torn by a kill
	Last       time.Time // when the last entry was written
	// Damage is why the journal cannot be trusted. Base then still holds whatever could be read of the runs. Damage is nil
	// if the journal is intact, except perhaps for an end torn by a crash.
	Damage error
	// Binary is set for the previous format, in which an entry was written after its bytes.
	Binary bool
}

// MarkSynced records that all entries up to upTo are on disk, and moves them from Later into Base.
func (h *History) MarkSynced(upTo uint64) {
	n := 0
	for n < len(h.Later) && h.Later[n].N <= upTo {
		h.Base.Apply(h.Later[n])
		n++
	}
	h.Later, h.Synced = slices.Delete(h.Later, 0, n), upTo
}

// Latest returns the state after the last entry, whose bytes may not have reached the files yet. It consumes h.
func (h *History) Latest() *State {
	h.MarkSynced(math.MaxUint64)
	return h.Base
}

// Parse parses the text of a journal.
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
			// A kill leaves only a prefix of a line. A power cut may leave anything, and what follows was never known to be
			// on disk.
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
