// Package gather decides whether a worker may gather its records until the collector calls for them; see
// docs/adr/0030-the-collector-calls-steady-workers.md.
package gather

// A Setup holds the facts that decide. A worker offers to gather if its own facts allow it, and the collector accepts if its facts
// do too. Neither can decide for the other, since a master with other settings may take over while the worker runs.
type Setup struct {
	// Both know these.
	NoLocalMaster bool // the collector is not that of a master on the worker's machine
	WaitsAnyway   bool // the user has set a batch wait above the least

	// The worker knows these.
	WantsLeastWait    bool // the user has set the least batch wait
	EndsWithCollector bool // a crash of the program ends the collector too, as in the master's own process
	BufferIsElsewhere bool // the master does not deliver the buffers in this directory
	BufferMayVanish   bool // the buffer is in memory, or on a disk that ends with the container
	BufferIsSmall     bool // gathered records would take the room for a burst, and the buffer's end would split many batches

	// The collector knows these.
	SyncsOften      bool // the files are synced more often than by default, whereas buffers never are
	HasOtherHandler bool // a console, an exporter or a user's handler takes info, and its copy may be the only one that survives
	HasSlowWorker   bool // a call has just timed out, and has delayed another worker's Flush or error
}

// IsAllowed reports whether the worker may gather.
func (s Setup) IsAllowed() bool {
	if s.NoLocalMaster || s.WantsLeastWait || s.HasSlowWorker {
		return false
	}
	if s.WaitsAnyway { // the user has accepted the risks of a wait, and calls only keep the log in time order
		return true
	}
	bufferIsSafe := !s.EndsWithCollector && !s.BufferIsElsewhere && !s.BufferMayVanish && !s.BufferIsSmall
	logIsSafer := s.SyncsOften || s.HasOtherHandler
	return bufferIsSafe && !logIsSafer
}
