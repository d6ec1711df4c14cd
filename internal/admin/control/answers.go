package control

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/pkg/record"
)

// Answers are what workers said to a change of levels.
type Answers struct {
	Records []record.Record   // "level changed", one for each run that applied it
	Silent  []record.Identity // runs that match, have not ended, and did not answer in time

	change string
	hidden string // the filter that may have kept answers out of the file that was read
}

// mostSilent is how many silent workers are named.
const mostSilent = 10

// Write prints a line for each worker on out, and who is missing on notes. No answer at all is an error.
func (a Answers) Write(out, notes io.Writer) error {
	// A Go worker under a wrapper answers twice: its own publisher, and the relay of what it prints.
	follows := map[string]bool{}
	for _, r := range a.Records {
		follows[name(r.Identity)] = follows[name(r.Identity)] || !filterOnly(r)
	}
	for _, r := range a.Records {
		levels, _ := r.Str("levels")
		seconds, _ := r.Float("for")
		until := r.Time.Local().Add(time.Duration(seconds * float64(time.Second))).Format(time.TimeOnly)
		line := fmt.Sprintf("%s logs %s until %s", name(r.Identity), levels, until)
		if note, ok := r.Str("note"); ok {
			if follows[name(r.Identity)] {
				continue
			}
			line += " (" + note + ")"
		}
		if _, err := fmt.Fprintln(out, text.Printable(line)); err != nil {
			return err
		}
	}
	if a.hidden != "" && len(a.Records) == 0 {
		return fmt.Errorf("the change was sent, but no answer was seen: %s. With --nats-url the answers are read from the server", a.hidden)
	}
	if a.hidden != "" && len(a.Silent) > 0 {
		fmt.Fprintf(notes, "answers may be hidden: %s\n", a.hidden)
	}
	if len(a.Silent) > 0 {
		var names []string
		for _, id := range a.Silent {
			names = append(names, name(id))
		}
		slices.Sort(names)
		names = slices.Compact(names)
		if more := len(names) - mostSilent; more > 0 {
			names = append(names[:mostSilent], fmt.Sprintf("and %d more", more))
		}
		fmt.Fprintf(notes, program.Hint("no answer yet from %s: backlogged, stopped or disconnected. The change still applies; late answers: logbraid logs --where change=%s\n"),
			strings.Join(names, ", "), a.change)
	}
	switch {
	case len(a.Records) > 0:
		return nil
	case len(a.Silent) > 0:
		return errors.New("no worker has answered yet")
	}
	return errors.New("no worker has answered: no running worker matches, or their user may not subscribe to PREFIX-levels. " +
		program.Hint(`The change also applies to workers that start later; "logbraid level reset" ends it`))
}

func name(id record.Identity) string { return text.Printable(id.App + "/" + id.Worker) }

// filterOnly reports whether the answer comes from a relay, which can only drop lines that its program has printed.
func filterOnly(r record.Record) bool {
	_, only := r.Str("note")
	return only
}
