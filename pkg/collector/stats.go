package collector

import (
	"time"
)

// Stats is a consistent picture of the collector as of its last commit. "logbraid stats --json" shows it; its JSON
// form only ever gains fields.
type Stats struct {
	PID     int    `json:"pid"`
	Version string `json:"version"`
	Dir     string `json:"dir"` // absolute

	Started   time.Time `json:"started"`
	Run       string    `json:"run"` // the run of the collector's own records
	Connected bool      `json:"connected"`
	Stalled   string    `json:"stalled,omitempty"` // why nothing can be committed at present; "": all is well
	Turned    time.Time `json:"turned"`            // when the writer last came round; it does so every second, unless it hangs

	Delivery string       `json:"delivery"`         // "direct" or "stream"
	Stream   *StreamStats `json:"stream,omitempty"` // nil in direct delivery, and for a standby
	Role     string       `json:"role,omitempty"`   // RoleActive or RoleStandby; "" without Config.Failover

	Blocked    string          `json:"blocked,omitempty"`    // why records cannot arrive although there is a connection; "": they can
	Rejecting  string          `json:"rejecting,omitempty"`  // why a worker's batches keep being rejected at present; "": none are
	Partitions *PartitionStats `json:"partitions,omitempty"` // nil without partitions

	Totals `json:"totals"` // over Runs and the runs that were evicted
	Before Totals          `json:"before"` // what of them is from before the start
	Runs   []RunStats      `json:"runs"`   // of publishers; in no order

	// Verdict says whether the log is complete, as far as it is retained. Records that living workers or the stream
	// still hold are in flight, and do not count against it.
	Verdict Verdict `json:"verdict"`
	// SinceStart is the same for all that has happened since Start, also if it has expired or was accepted.
	SinceStart Verdict `json:"verdict_since_start"`
	Active     int     `json:"active"` // runs that have not closed, and were heard from in the last 17 seconds

	Counts
	Failures uint64 `json:"failures"` // commits that failed and were taken back, and looks at the files that found them out of reach

	Queued      int    `json:"queued"`       // messages that wait for their commit
	QueuedBytes int    `json:"queued_bytes"` // that they take in memory
	Discarded   uint64 `json:"discarded"`    // batches not taken because too much was waiting; they are sent again
	ForeignLost uint64 `json:"foreign_lost"` // foreign messages not taken for that reason; they are not

	Handlers []HandlerStats `json:"handlers"` // Config.Handlers, then Extra; exporters come last
}

// Counts are what was committed since the start.
type Counts struct {
	Batches    uint64 `json:"batches"`
	Bytes      uint64 `json:"bytes"` // of their records
	Commits    uint64 `json:"commits"`
	Duplicates uint64 `json:"duplicates"` // records that came again: acknowledged, not written
	Wanted     uint64 `json:"wanted"`     // batches refused because older records must come first
	Foreign    uint64 `json:"foreign"`    // records of messages without the header
	Rejected   uint64 `json:"rejected"`   // messages that did not hold together; they are in rejected.jsonl
	Own        uint64 `json:"own"`        // records of the collector's own
	Vanished   uint64 `json:"vanished"`   // runs that went silent without closing, including those that came back
	Delays     Delays `json:"delays"`     // of publishers' records
}

// Totals count records, of one run or several. They always add up:
//
//	Logged + Excess = Written + Dropped + Lost + Unseen
//
// What a publisher has given seqs to beyond Logged is in flight.
type Totals struct {
	Logged  uint64 `json:"logged"`  // seqs that the publisher gave, up to the last one committed
	Written uint64 `json:"written"` // are in the log
	Dropped uint64 `json:"dropped"` // the publisher says that it dropped them
	Lost    uint64 `json:"lost"`    // nobody can send them any more
	Unseen  uint64 `json:"unseen"`  // this log never saw them; another may have them
	Excess  uint64 `json:"excess"`  // are in the log, although the publisher says that it dropped them; see progress in order.go
}

// Add returns the sum of t and u.
func (t Totals) Add(u Totals) Totals { return t.combine(u, func(a, b uint64) uint64 { return a + b }) }

// Sub returns t less u. No count goes below zero.
func (t Totals) Sub(u Totals) Totals { return t.combine(u, less) }

func (t Totals) combine(u Totals, op func(a, b uint64) uint64) Totals {
	return Totals{
		Logged: op(t.Logged, u.Logged), Written: op(t.Written, u.Written), Dropped: op(t.Dropped, u.Dropped),
		Lost: op(t.Lost, u.Lost), Unseen: op(t.Unseen, u.Unseen), Excess: op(t.Excess, u.Excess),
	}
}

func (t *Totals) add(p progress) {
	*t = t.Add(Totals{Logged: p.last, Written: p.written(), Dropped: p.dropped, Lost: p.lost, Unseen: p.unseen, Excess: p.excess})
}

// RunStats are the numbers of one run.
type RunStats struct {
	App    string `json:"app"`
	Worker string `json:"worker"`
	Run    string `json:"run,omitempty"`
	Totals
	Full     int  `json:"full"`               // percent of the publisher's buffer that were in use when it sent last
	Ended    bool `json:"ended"`              // its publisher, or whoever drained its buffer, said that nothing follows
	Vanished bool `json:"vanished,omitempty"` // it went silent without closing: its last records may be missing
	Active   bool `json:"active,omitempty"`   // it counts in Stats.Active

	LostEarly uint64  `json:"lost_early,omitempty"` // those of Lost that are the run's first; an earlier log may have them
	Skipped   string  `json:"skipped,omitempty"`    // with failover, the latest ranges of seqs that are unseen: "1-94 201-350"
	Settled   Settled `json:"settled,omitzero"`     // what of its counts is accepted, or older than the retained log
}

// Compare orders runs for a list that has to be cut: those that miss records or have vanished, then open ones, then the rest.
func (r RunStats) Compare(other RunStats) int {
	rank := func(r RunStats) int {
		switch {
		case r.Vanished || r.Written != r.Logged:
			return 0
		case !r.Ended:
			return 1
		}
		return 2
	}
	return rank(r) - rank(other)
}

// StreamStats are the numbers of the stream. What the server knows is about a second old.
type StreamStats struct {
	Name      string    `json:"name"`
	Created   time.Time `json:"created"`
	Committed uint64    `json:"committed"` // seq up to which the log holds everything
	Last      uint64    `json:"last"`      // seq of the stream's last message

	Pending      uint64 `json:"pending"`       // messages that the log does not hold yet; with others' subjects in the stream, at most
	PendingBytes uint64 `json:"pending_bytes"` // about
	Messages     uint64 `json:"messages"`      // in the stream, with what is kept for analysts
	Bytes        uint64 `json:"bytes"`
	MaxBytes     uint64 `json:"max_bytes"` // room for them; 0: no bound of the stream's own

	Room    uint64 `json:"room"`              // bytes left; 0 with no bound
	Trouble string `json:"trouble,omitempty"` // why nothing can be read at present; "": all is well
}

// HandlerStats are the numbers of one handler since the start.
type HandlerStats struct {
	Name    string `json:"name"`    // its URL, or the name of a user handler
	Records uint64 `json:"records"` // written, handled or sent
	Bytes   uint64 `json:"bytes"`
	Skipped uint64 `json:"skipped"` // console and user handlers: records left out because too many were waiting; otlp: records that were refused
	Errors  uint64 `json:"errors"`  // failed writes to a console, failed calls of a user handler, records that a file's format failed for, files that cannot be used, failed requests
	Files   int    `json:"files"`   // files that it has written to

	// Of a handler with one file:
	File string `json:"file,omitempty"` // below the log directory
	From Place  `json:"from,omitzero"`  // where this start has begun to write
	To   Place  `json:"to,omitzero"`    // how far it has committed

	// Of otlp handlers:
	Missed  uint64  `json:"missed,omitempty"`  // log files that were deleted before they were sent
	Behind  float64 `json:"behind,omitempty"`  // seconds since the other system had all of the log
	Unsent  uint64  `json:"unsent,omitempty"`  // after Close: records left for the next start to export
	Failure string  `json:"failure,omitempty"` // why the export is failing at present
}

// A Place is in a log file, or in one of those that were rotated.
type Place struct {
	Generation uint64 `json:"generation"` // the number that the file has or gets when it is rotated
	Offset     int64  `json:"offset"`
}
