package source

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"
)

// This file words the refusals of a stream. Followed to the letter, their advice must lose nothing, from the log or from a
// user's stream. Three obvious remedies do lose records:
//
//	deleting the stream                 it may have the only copy of what it acknowledged
//	renaming only the collector's       workers still accept the acknowledgements of the old name
//	editing it until it is accepted     the collector then purges it
//
// A collector whose role may not publish to $JS.API.STREAM.INFO.LOGS detects no stream at all in direct delivery.
//
// When the collector reads a user's stream, it skips a run's records up to the last that its log has. So it duplicates
// foreign records, and those of runs that are in another log or have expired from this one.
//
// The manual's steps edit a user's stream LOGS. If LOGS has subjects other than logs.>, or a setting that stream delivery
// refuses and NATS cannot change, such as memory storage, they replace it instead.
// Either way, records that the collector had already reported as lost are only in ANALYTICS afterwards.

const (
	ownStreamSteps = "https://github.com/logbraid/logbraid/blob/main/docs/reference/nats.md#a-stream-of-your-own"

	adviceMove   = "it may hold records that the log lacks, so do not delete it or change LOGBRAID_STREAM: follow " + ownStreamSteps
	adviceRename = "leave it as it is, and set another LOGBRAID_STREAM for the collector, every worker and every reader"
)

// A RefusedError reports an existing stream that could lose records, or that the collector must not change.
type RefusedError struct {
	Stream string
	Reason string
	Do     string // the remedy; "" selects the usual one
}

func (e *RefusedError) Error() string {
	remedy := cmp.Or(e.Do, adviceIfOurs("change it (nats stream edit "+e.Stream+")"))
	return fmt.Sprintf("stream %s could lose records: %s; %s", e.Stream, e.Reason, remedy)
}

// adviceIfOurs qualifies a remedy after which the collector purges the stream.
func adviceIfOurs(remedy string) string {
	return "if it is only for logbraid, which purges what it has read, " + remedy + "; otherwise " + adviceMove
}

// settingsError refuses a stream whose settings differ from the wanted ones.
func settingsError(c, want jetstream.StreamConfig, reasons []string) error {
	refused := &RefusedError{Stream: c.Name, Reason: strings.Join(reasons, "; ")}
	switch {
	case !overlap(c.Subjects, want.Subjects): // it has only the name in common with ours
		refused.Do = adviceRename
	case createdByCollector(c) && !slices.Equal(c.Subjects, want.Subjects):
		refused.Do = "use the LOGBRAID_PREFIX and LOGBRAID_APPS of the collector that created it"
	}
	return refused
}

// userStreamError refuses to drain a stream that no collector has created or read.
func userStreamError(name string) error {
	return &RefusedError{
		Stream: name,
		Reason: "it takes this log's subjects under a name that workers trust, and no collector has created or read it",
		Do:     adviceMove,
	}
}

// unmarkedStreamError refuses a user's stream in stream delivery. settingsErr is what else is wrong with it, or nil.
func unmarkedStreamError(name string, settingsErr error) error {
	const reason = "no collector has created or read it"
	mark := fmt.Sprintf("give it the metadata %s=%s (nats stream edit %s)", creatorKey, creator, name)
	if bad, ok := errors.AsType[*RefusedError](settingsErr); ok {
		return &RefusedError{Stream: name, Reason: reason + "; " + bad.Reason, Do: cmp.Or(bad.Do, adviceIfOurs("change it and "+mark))}
	}
	return &RefusedError{Stream: name, Reason: reason, Do: adviceIfOurs(mark)}
}

// otherSubjectsError refuses to close a stream that also serves other publishers.
func otherSubjectsError(c jetstream.StreamConfig) error {
	return &RefusedError{
		Stream: c.Name,
		Reason: "LOGBRAID_DELIVERY=direct does not read it, and cannot close it, because it takes other subjects: " +
			strings.Join(c.Subjects, " "),
		Do: "if a collector has read it, keep LOGBRAID_DELIVERY=stream with that collector's LOGBRAID_PREFIX and LOGBRAID_APPS; " +
			"otherwise " + adviceMove,
	}
}

// overlapError reports that a stream with another name has the subjects of ours. The server does not name it.
func overlapError(c jetstream.StreamConfig) error {
	return &RefusedError{
		Stream: c.Name,
		Reason: "another stream's subjects overlap " + strings.Join(c.Subjects, " "),
		Do: "if that is another collector's, assign each app to one collector (LOGBRAID_APPS), " +
			"or start that collector once with LOGBRAID_DELIVERY=direct, which reads and closes it; " +
			"if it is your own, follow " + ownStreamSteps,
	}
}

// unpartitionedStreamError refuses to take partitions whose records go to a stream without partitions.
func unpartitionedStreamError(c jetstream.StreamConfig) error {
	remedy := "start its collector once with LOGBRAID_DELIVERY=direct and without partitions, which reads and closes it"
	if !createdByCollector(c) {
		remedy = adviceIfOurs(remedy)
	}
	return setupErrorf("stream %s receives these records: %s", c.Name, remedy)
}
