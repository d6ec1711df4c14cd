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

// LevelAcks are the workers' acknowledgements of a level change.
type LevelAcks struct {
	Records      []record.Record   // "level changed", one for each run that applied it
	Unresponsive []record.Identity // matching runs that have not ended and did not acknowledge in time

	changeID   string
	filterNote string // describes a filter that may have kept acknowledgements out of the file
}

// maxUnresponsiveNames is how many unresponsive workers are listed by name.
const maxUnresponsiveNames = 10

// Print prints a line for each worker to out, and the unresponsive workers to notes. It returns an error if no worker
// acknowledged.
func (a LevelAcks) Print(out, notes io.Writer) error {
	// A Go worker under a wrapper acknowledges twice: through its own publisher, and through the relay of its output.
	hasPublisher := map[string]bool{}
	for _, r := range a.Records {
		hasPublisher[workerName(r.Identity)] = hasPublisher[workerName(r.Identity)] || !isRelayAck(r)
	}
	for _, r := range a.Records {
		levels, _ := r.Str("levels")
		seconds, _ := r.Float("for")
		until := r.Time.Local().Add(time.Duration(seconds * float64(time.Second))).Format(time.TimeOnly)
		line := fmt.Sprintf("%s logs %s until %s", workerName(r.Identity), levels, until)
		if note, ok := r.Str("note"); ok {
			if hasPublisher[workerName(r.Identity)] {
				continue
			}
			line += " (" + note + ")"
		}
		if _, err := fmt.Fprintln(out, text.Printable(line)); err != nil {
			return err
		}
	}
	if a.filterNote != "" && len(a.Records) == 0 {
		return fmt.Errorf("the change was sent, but no answer was seen: %s. With --nats-url the answers are read from the server",
			a.filterNote)
	}
	if a.filterNote != "" && len(a.Unresponsive) > 0 {
		fmt.Fprintf(notes, "answers may be hidden: %s\n", a.filterNote)
	}
	if len(a.Unresponsive) > 0 {
		var names []string
		for _, id := range a.Unresponsive {
			names = append(names, workerName(id))
		}
		slices.Sort(names)
		names = slices.Compact(names)
		if more := len(names) - maxUnresponsiveNames; more > 0 {
			names = append(names[:maxUnresponsiveNames], fmt.Sprintf("and %d more", more))
		}
		fmt.Fprintf(notes, program.RewriteCommands("no answer yet from %s: backlogged, stopped or disconnected. The change still applies; late answers: logbraid logs --where change=%s\n"),
			strings.Join(names, ", "), a.changeID)
	}
	switch {
	case len(a.Records) > 0:
		return nil
	case len(a.Unresponsive) > 0:
		return errors.New("no worker has answered yet")
	}
	return errors.New("no worker has answered: no running worker matches, or their user may not subscribe to PREFIX-levels. " +
		program.RewriteCommands(`The change also applies to workers that start later; "logbraid level reset" ends it`))
}

func workerName(id record.Identity) string { return text.Printable(id.App + "/" + id.Worker) }

// isRelayAck reports whether an acknowledgement is from a relay, which can only drop lines that its program has printed.
func isRelayAck(r record.Record) bool {
	_, only := r.Str("note")
	return only
}
