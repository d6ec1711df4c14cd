package output

import "time"

// A program that writes line by line as fast as it can wakes the reader for each, which costs both sides more than the
// line. In such a flood the reader naps, and takes many lines at once.
const (
	nap        = time.Millisecond
	floodReads = 256                    // in a row, all of stdout or all of stderr: a nap would blur the order of the two
	floodGap   = 250 * time.Microsecond // a longer wait between them counts against it
	floodBytes = 60 << 10               // a read that brings more is from a pipe that a nap would fill
)

type pacer struct {
	reads  int
	stderr bool
}

// next is w.next, with naps.
func (p *pacer) next(w *watcher, deadline time.Time) (c chunk) {
	if began := time.Now(); p.reads < floodReads {
		if c = w.next(deadline); time.Since(began) > floodGap {
			p.reads /= 2
		}
	} else if c = w.next(began); c.from == nil {
		time.Sleep(nap)
		c = w.next(began)
	}
	p.reads++
	if c.from == nil || c.from.Stderr != p.stderr || c.from.credentials || len(c.data) > floodBytes {
		p.reads, p.stderr = 0, c.from != nil && c.from.Stderr
	}
	return c
}
