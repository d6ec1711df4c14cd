package job

import (
	"fmt"
	"strings"
	"time"
)

// A steady job is measured for Window, after Lead, so that start and exit do not count.
const (
	Lead   = 400 * time.Millisecond
	Window = 3 * time.Second
)

// longestStep separates computing from interruptions. A step of the busy loop only reads the clock, which is much faster
// than a switch to another thread and back.
const longestStep = 2 * time.Microsecond

const computedPrefix = "computed "

// eachBusy spins between its log calls, and prints how long it did so within the window. Unlike a count of iterations,
// that time does not drift with the processor's speed.
func (j Job) eachBusy(log func(msg string, i int)) {
	begin := time.Now()
	elapsed := func() time.Duration { return time.Since(begin) }
	var computed time.Duration
	var msg []byte
	for i := range j.Records {
		computed += spin(elapsed, time.Duration(i+1)*j.Pace)
		msg = Message(msg[:0], j.Worker, i)
		log(unsafeString(msg), i)
	}
	fmt.Println(computedPrefix + computed.String())
}

// spin loops until elapsed reaches due, and returns the time of its uninterrupted steps within the window.
func spin(elapsed func() time.Duration, due time.Duration) (computed time.Duration) {
	for last := elapsed(); last < due; {
		now := elapsed()
		if now-last <= longestStep && last >= Lead && now <= Lead+Window {
			computed += now - last
		}
		last = now
	}
	return computed
}

// Computed returns the time that a busy worker reports in a line of its output, or 0 for any other line.
func Computed(line string) (time.Duration, error) {
	text, ok := strings.CutPrefix(line, computedPrefix)
	if !ok {
		return 0, nil
	}
	return time.ParseDuration(strings.TrimSpace(text))
}
