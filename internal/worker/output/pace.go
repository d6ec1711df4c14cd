package output

import "time"

// A program that writes line by line at full speed wakes the reader for each line, which costs both sides more than the line
// itself. During such a flood the reader sleeps briefly, and then reads many lines at once.
const (
	floodPause = time.Millisecond
	// minFloodReads counts consecutive reads, all from stdout or all from stderr: a pause would lose the order
	// between the two.
	minFloodReads    = 256
	maxFloodGap      = 250 * time.Microsecond // a longer wait between reads halves the count
	maxFloodReadSize = 60 << 10               // a larger read means that a pause would fill the pipe
)

type pacer struct {
	reads         int
	lastWasStderr bool
}

// next calls w.next, with pauses during a flood.
func (p *pacer) next(w *watcher, deadline time.Time) (c chunk) {
	began := time.Now()
	if p.reads < minFloodReads {
		c = w.next(deadline)
		if time.Since(began) > maxFloodGap {
			p.reads /= 2
		}
	} else {
		c = w.next(began) // a deadline in the past: do not wait
		if c.stream == nil {
			time.Sleep(floodPause)
			c = w.next(began)
		}
	}
	p.reads++
	sameOutput := c.stream != nil && c.stream.IsStderr == p.lastWasStderr
	if !sameOutput || c.stream.reportsWriterPID || len(c.data) > maxFloodReadSize {
		p.reads, p.lastWasStderr = 0, c.stream != nil && c.stream.IsStderr
	}
	return c
}
