package consumer

import (
	"fmt"

	"github.com/logbraid/logbraid/pkg/record"
)

// A Gap reports missing records. [Consumer.Records] yields it as an error where the records would have been, and
// continues.
//
// It counts seqs: how many of them the filter would have let through is not known, except where
// this consumer itself was too slow.
//
// For a directory, Missed records were in files that are deleted or damaged by now, and Dropped are all that were never
// written there.
type Gap struct {
	record.Identity        // whose records; no Run for foreign ones, which have no seqs; empty if not known
	First, Last     uint64 // the range of seqs that contains them

	Missed  uint64 // sent, but not received here: too slow, not connected, or removed from the stream. The log has them
	Dropped uint64 // dropped by their publisher. No log has them

	// Err describes a loss that cannot be counted (yet): the connection was down for a while, or a message failed
	// validation.
	Err error
}

func (g *Gap) Error() string {
	if g.Err != nil {
		return g.Err.Error()
	}
	who := g.App + "/" + g.Worker
	if g.Run != "" {
		who += fmt.Sprintf(" (run %s, seq %d to %d)", g.Run, g.First, g.Last)
	}
	switch {
	case g.Dropped == 0:
		return fmt.Sprintf("%d records of %s did not reach this consumer", g.Missed, who)
	case g.Missed == 0:
		return fmt.Sprintf("%d records of %s were dropped by their publisher", g.Dropped, who)
	}
	return fmt.Sprintf("%d records of %s did not reach this consumer, %d more were dropped by their publisher", g.Missed, who, g.Dropped)
}

// Unwrap returns Err.
func (g *Gap) Unwrap() error { return g.Err }
