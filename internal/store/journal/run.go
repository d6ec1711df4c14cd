package journal

import "github.com/logbraid/logbraid/internal/base/verdict"

// Run is what the collector knows of one run.
type Run struct {
	// Subject is the subject that the run is bound to.
	Subject string `json:"subject,omitempty"`
	// Last is the last committed seq; of these, Dropped were dropped by the publisher and Lost never arrived. Excess were
	// dropped, says the publisher, but are in the files. So Last-Dropped-Lost+Excess were written.
	Last    uint64 `json:"last"`
	Dropped uint64 `json:"dropped,omitempty"`
	Lost    uint64 `json:"lost,omitempty"`
	Excess  uint64 `json:"excess,omitempty"`
	// Early are those of the lost that are the run's first.
	Early uint64 `json:"early,omitempty"`
	// Unseen were given out before this log saw the run, and are not among the written ones either.
	Unseen uint64 `json:"unseen,omitempty"`
	// Skipped says where the latest of them are, in a log of a failover pair.
	Skipped verdict.Spans `json:"skipped,omitempty"`
	// Alive: the run has promised heartbeats. Vanished: they have stopped, and the run has not ended.
	Alive    bool `json:"alive,omitempty"`
	Vanished bool `json:"vanished,omitempty"`
	// Silent: nothing has come for as long as makes a run vanish, but no heartbeat could be expected.
	Silent bool `json:"silent,omitempty"`
	// Ended: the run's closing statement was committed.
	Ended bool `json:"ended,omitempty"`
	// Incident is why the run's last record reports missing ones, such as a killed relay. The history has the count.
	Incident verdict.Cause `json:"incident,omitempty"`
	// Rebuilt: Last comes from the log files, or another log may have got records since. What was dropped or lost before the next one is not known.
	Rebuilt bool `json:"rebuilt,omitempty"`
	// Gone: the collector forgets the run with this commit.
	Gone bool `json:"gone,omitempty"`
	// Seen is when the run was last heard of, in Unix seconds. The Dir sets it.
	Seen int64 `json:"seen,omitempty"`

	Settled verdict.Settled `json:"settled,omitzero"`
	// Found is the time of the last loss that is not settled, see [State.Stamp]; 0: there is none, or it has no time yet.
	Found int64 `json:"found,omitempty"`
	// Quiet is since when an open run has not answered, likewise; 0: it answers.
	Quiet int64 `json:"quiet,omitempty"`
}

// RunState is a run by its id.
type RunState struct {
	ID string `json:"id"`
	Run
}
