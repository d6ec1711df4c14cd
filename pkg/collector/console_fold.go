package collector

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"io"
	"time"

	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A terminal shows maxShownRepeats repeats of a record in one foldWindow, and the number of the others at its end.
const (
	maxShownRepeats = 10
	foldWindow      = time.Second
)

func isTerminal(out io.Writer) bool {
	f, ok := out.(interface{ Fd() uintptr })
	return ok && term.IsTerminal(int(f.Fd()))
}

// A repeatFolder sits between a console's queue and its terminal. It counts after the commit, since a record whose commit
// has failed is rendered again. So each rendered record is preceded by a frame head: its key and its length.
type repeatFolder struct {
	console *console
	seed    maphash.Seed

	// Owned by the console's goroutine.
	windowEnd time.Time // the end of the window
	seen      map[uint64]*repeatCounts
	folded    []*repeatCounts // those of seen that have a count, in order of appearance
}

type repeatCounts struct {
	key           uint64
	shown, folded int
	sampleLine    []byte // the first line of the latest that was folded
}

const frameHeaderLen = 8 + 4

// enableFolding adds a repeatFolder to a console that is not started yet.
func (c *console) enableFolding() {
	f := &repeatFolder{console: c, seed: maphash.MakeSeed(), seen: map[uint64]*repeatCounts{}}
	render := c.render
	if render == nil {
		render = renderAsIs
	}
	c.render = func(dst, line []byte) []byte {
		at := len(dst)
		dst = render(append(dst, make([]byte, frameHeaderLen)...), line)
		binary.LittleEndian.PutUint64(dst[at:], f.key(line))
		binary.LittleEndian.PutUint32(dst[at+8:], uint32(len(dst)-at-frameHeaderLen))
		return dst
	}
	c.asyncHandler.deliver = f.deliver
	c.asyncHandler.finish = func() { c.deliver(f.endWindow(nil), 0, 0) }
}

// key is the same for repeats. A failure in a loop differs in its numbers and fields, and a printed one has its time in
// the message. Below warn those are what the reader has asked for, so only equal records are repeats.
func (f *repeatFolder) key(line []byte) uint64 {
	var h maphash.Hash
	h.SetSeed(f.seed)
	head, _ := jsonline.ScanHead(line)
	severe := record.Level(head.Level) >= record.Warn
	for key, value := range jsonline.Fields(line) {
		switch name := string(key); {
		case name == "time", name == "run", name == "seq", name == "worker" && severe:
		case !severe, name == "level", name == "logger", name == "app":
			_, _ = h.Write(key)
			_, _ = h.Write(value)
		case name == "msg", name == "error", name == "err":
			for _, c := range value {
				if c < '0' || c > '9' {
					_ = h.WriteByte(c)
				}
			}
		}
	}
	return h.Sum64()
}

func (f *repeatFolder) deliver(data []byte, records, skipped int) {
	var out []byte
	now := time.Now()
	if !now.Before(f.windowEnd) {
		out = f.endWindow(out)
		if now.Sub(f.windowEnd) > foldWindow { // the flood has ended
			clear(f.seen)
		}
		f.windowEnd = now.Add(foldWindow)
	}
	for len(data) > 0 {
		key, end := binary.LittleEndian.Uint64(data), frameHeaderLen+int(binary.LittleEndian.Uint32(data[8:]))
		if text := data[frameHeaderLen:end]; !f.fold(key, text) {
			out = append(out, text...)
		}
		data = data[end:]
	}
	f.console.deliver(out, records, skipped)
}

// fold counts a record, and reports whether it is one too many to show.
func (f *repeatFolder) fold(key uint64, text []byte) bool {
	r := f.seen[key]
	if r == nil {
		r = &repeatCounts{key: key}
		f.seen[key] = r
	}
	if r.shown < maxShownRepeats {
		r.shown++
		return false
	}
	if len(f.folded) == 0 {
		time.AfterFunc(time.Until(f.windowEnd), f.console.wake)
	}
	if r.folded == 0 {
		f.folded = append(f.folded, r)
	}
	first, _, _ := bytes.Cut(text, newline)
	r.folded, r.sampleLine = r.folded+1, append(r.sampleLine[:0], first...)
	return true
}

// endWindow appends the counts. A flood stays folded in the next window.
func (f *repeatFolder) endWindow(out []byte) []byte {
	clear(f.seen)
	for _, r := range f.folded {
		if f.console.json {
			out = fmt.Appendf(out,
				`{"level":"warn","logger":"logbraid","msg":"repeats folded","count":%d,"last":%s}`+"\n",
				r.folded, r.sampleLine)
		} else {
			out = fmt.Appendf(out, "-- %d more like this: %s\n", r.folded, r.sampleLine)
		}
		if r.folded >= maxShownRepeats {
			f.seen[r.key] = &repeatCounts{key: r.key, shown: maxShownRepeats}
		}
	}
	f.folded = nil
	return out
}
