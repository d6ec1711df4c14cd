package collector

import (
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

// Stats is a consistent snapshot of the collector as of its last commit. "logbraid stats --json" prints it. Its JSON form only
// ever gains fields.
type Stats struct {
	PID     int    `json:"pid"`
	Version string `json:"version"`
	Dir     string `json:"dir"` // absolute

	Started   time.Time `json:"started"`
	Run       string    `json:"run"` // the run of the collector's own records
	Connected bool      `json:"connected"`
	Stalled   string    `json:"stalled,omitempty"` // why commits fail or hang; "" if they do not
	Turned    time.Time `json:"turned"`            // the writer's last commit or periodic check: at least once a second, unless it hangs

	// ConnectionClosed is why the connection to NATS has ended for good, as after a message above a lowered max_payload. The
	// collector must then be restarted. It is "" during an outage, and after Close.
	ConnectionClosed string `json:"connection_closed,omitempty"`

	Delivery string       `json:"delivery"`         // "direct" or "stream"
	Stream   *StreamStats `json:"stream,omitempty"` // nil in direct delivery, and for a standby
	Role     string       `json:"role,omitempty"`   // RoleActive or RoleStandby; "" without Config.Failover

	Consumers   []ConsumerStats   `json:"consumers,omitempty"`    // the stream's durable consumers and groups
	LiveReaders []LiveReaderStats `json:"live_readers,omitempty"` // its other readers, while they hold messages

	Blocked    string          `json:"blocked,omitempty"`    // why records cannot arrive or be acknowledged despite a connection
	Rejecting  string          `json:"rejecting,omitempty"`  // why a worker's batches keep being rejected; "" if none are
	Partitions *PartitionStats `json:"partitions,omitempty"` // nil without partitions
	// Parts describes which part of the log this is, with an entry for each collector. It is empty if the log has always been whole.
	Parts []Part `json:"parts,omitempty"`

	Totals `json:"totals"` // over all runs, including those that Runs omits
	Before Totals          `json:"before"` // the part of Totals from before this start
	// Runs lists publishers' runs, unordered: the active or moved ones, those of running jobs, and the newest 25,000 others.
	Runs     []RunStats `json:"runs"`
	RunCount int        `json:"run_count,omitempty"` // the runs in the run table, listed or not
	Packed   int        `json:"packed,omitempty"`    // those of them that are packed: closed, with nothing missing
	Fullest  int        `json:"fullest,omitempty"`   // the highest RunStats.Full of an open run

	// Verdict reports whether the retained log is complete. Records that live workers or the stream still hold are in flight,
	// and do not count against it.
	Verdict Verdict `json:"verdict"`
	// SinceStart is the verdict on everything since Start, including findings that have expired or were accepted.
	SinceStart Verdict `json:"verdict_since_start"`
	Active     int     `json:"active"` // runs that have not closed, and were heard from in the last 17 seconds

	Counts
	Failures uint64 `json:"failures"` // commits that failed and were rolled back, and file checks that failed

	// NoFile counts the records since the start that are in no file, because they passed no file handler's filters. They
	// still count as written or foreign, and do not change the verdict. The collector's own records are left out.
	NoFile uint64 `json:"no_file,omitempty"`

	// Levels counts the records that were committed since the start by level, including foreign and own ones.
	Levels map[string]uint64 `json:"levels,omitempty"`
	// Apps splits Levels by app, without the levels that have no record. Apps after the first 100 share the name "(other)".
	Apps map[string]map[string]uint64 `json:"apps,omitempty"`
	// Deaths counts the deaths that those records report, by cause: oom, killed, crashed, failed, died or unclosed.
	Deaths map[string]uint64 `json:"deaths,omitempty"`

	Queued      int    `json:"queued"`       // messages that wait for their commit
	QueuedBytes int    `json:"queued_bytes"` // the memory that they take
	Discarded   uint64 `json:"discarded"`    // batches refused because the queue was full; publishers resend them
	ForeignLost uint64 `json:"foreign_lost"` // foreign messages refused for that reason; they are lost

	Handlers []HandlerStats `json:"handlers"` // the files and consoles of Config.Handlers, its exporters, then Extra
	Log      LogStats       `json:"log"`
	Alerts   AlertStats     `json:"alerts,omitzero"` // zero without LOGBRAID_ALERT

	// Incidents lists the surges and crash loops that have not ended, oldest first. It is empty without LOGBRAID_ALERT.
	Incidents []Incident `json:"incidents,omitempty"`
}

// An Incident is a surge of an error group, or a crash loop of an app. It does not make the collector unhealthy.
type Incident struct {
	Kind   string    `json:"kind"` // "surge" or "crash loop"
	App    string    `json:"app"`
	Group  string    `json:"group"` // the ID of its error group
	Since  time.Time `json:"since"`
	Hourly uint64    `json:"hourly,omitempty"` // the records an hour with which a surge began
	Deaths int       `json:"deaths,omitempty"` // the deaths of a crash loop so far
}

// AlertStats describes the target of alerts since the start. A target that fails does not make the collector unhealthy.
type AlertStats struct {
	Sent    uint64 `json:"sent"`              // messages that the target has accepted
	Errors  uint64 `json:"errors"`            // attempts that have failed
	Failure string `json:"failure,omitempty"` // why the last attempt has failed; "" if it has not
}

// LogStats describes the log files. The figures are a few seconds old, or up to a minute if there are many files.
type LogStats struct {
	Bytes  int64     `json:"bytes"`           // on the disk, with rotated files and without the state directory
	Keep   string    `json:"keep,omitempty"`  // Config.Keep
	Oldest time.Time `json:"oldest,omitzero"` // the time of the main JSON file's first retained record; zero if there is none
}

// Counts are counters of what was committed since the start.
type Counts struct {
	Batches    uint64 `json:"batches"`
	Bytes      uint64 `json:"bytes"` // the size of the batches' records
	Commits    uint64 `json:"commits"`
	Duplicates uint64 `json:"duplicates"` // resent records: acknowledged, not written again
	Wanted     uint64 `json:"wanted"`     // batches refused because older records must come first
	Foreign    uint64 `json:"foreign"`    // records of messages without the header
	Rejected   uint64 `json:"rejected"`   // messages that failed validation; see rejected.jsonl
	Own        uint64 `json:"own"`        // the collector's own records
	Vanished   uint64 `json:"vanished"`   // runs that went silent without closing, including those that came back
	Delays     Delays `json:"delays"`     // of publishers' records

	// MaybeLost counts the unseen records that cannot be told from lost ones, because the run table has forgotten unfinished runs
	// without a trace.
	MaybeLost uint64 `json:"maybe_lost,omitempty"`
}

// Totals count records, of one run or several. They always add up:
//
//	Logged + Excess = Written + Dropped + Lost + Unseen
//
// Records with a seq beyond Logged are in flight.
type Totals struct {
	Logged  uint64 `json:"logged"`  // seqs that the publisher assigned, up to the last one committed
	Written uint64 `json:"written"` // in the log
	Dropped uint64 `json:"dropped"` // reported as dropped by the publisher
	Lost    uint64 `json:"lost"`    // missing, and cannot be resent
	Unseen  uint64 `json:"unseen"`  // this log never saw them; another may have them
	Excess  uint64 `json:"excess"`  // in the log, although the publisher reported them as dropped
}

// Add returns the sum of t and u.
func (t Totals) Add(u Totals) Totals { return t.combine(u, func(a, b uint64) uint64 { return a + b }) }

// Sub returns t minus u. No count goes below zero.
func (t Totals) Sub(u Totals) Totals { return t.combine(u, verdict.SubSat) }

func (t Totals) combine(u Totals, op func(a, b uint64) uint64) Totals {
	return Totals{
		Logged: op(t.Logged, u.Logged), Written: op(t.Written, u.Written), Dropped: op(t.Dropped, u.Dropped),
		Lost: op(t.Lost, u.Lost), Unseen: op(t.Unseen, u.Unseen), Excess: op(t.Excess, u.Excess),
	}
}

func totalsOf(logged uint64, l verdict.Losses) Totals {
	return Totals{
		Logged:  logged,
		Written: l.WrittenOf(logged),
		Dropped: l.Dropped,
		Lost:    l.Lost,
		Unseen:  l.Unseen,
		Excess:  l.Excess,
	}
}

func (t *Totals) add(p progress) { *t = t.Add(totalsOf(p.lastSeq, p.Losses)) }

// RunStats are the counters and the state of one run.
type RunStats struct {
	App    string `json:"app"`
	Worker string `json:"worker"`
	Run    string `json:"run,omitempty"`
	Totals
	Full     int  `json:"full"`               // percent of the publisher's buffer in use at its last message
	Ended    bool `json:"ended"`              // closed by its publisher, or by the process that drained its buffer
	Vanished bool `json:"vanished,omitempty"` // it went silent without closing: its last records may be missing
	Active   bool `json:"active,omitempty"`   // it counts in Stats.Active

	// LastSeen is when the run last logged, closed or fell silent, to the second and by the collector's clock.
	LastSeen time.Time `json:"last_seen,omitzero"`

	LostEarly uint64  `json:"lost_early,omitempty"` // the part of Lost at the start of the run; an earlier log may have them
	Skipped   string  `json:"skipped,omitempty"`    // with failover, the latest ranges of seqs that are unseen: "1-94 201-350"
	Settled   Settled `json:"settled,omitzero"`     // the part of its counts that is accepted, or older than the retained log
}

// recentFailure is how long a run that has vanished or misses records comes before the active ones.
const recentFailure = time.Hour

// Compare orders runs for a list that may be truncated. First come those of the last hour that miss records or have vanished,
// then active ones, then other failed or open ones, then the rest. Except for the active ones, each group has its newest first.
func (r RunStats) Compare(other RunStats) int {
	const justFailed, active, failedOrOpen, closed = 0, 1, 2, 3
	rank := func(r RunStats) int {
		switch failed := r.Vanished || r.Written != r.Logged; {
		case failed && (r.LastSeen.IsZero() || time.Since(r.LastSeen).Abs() < recentFailure):
			return justFailed
		case r.Active:
			return active
		case failed || !r.Ended:
			return failedOrOpen
		}
		return closed
	}
	if a, b := rank(r), rank(other); a != b || a == active {
		return a - b
	}
	return other.LastSeen.Compare(r.LastSeen)
}

// StreamStats describes the stream. Values from the server are about a second old.
type StreamStats struct {
	Name      string    `json:"name"`
	Created   time.Time `json:"created"`
	Committed uint64    `json:"committed"` // seq up to which the log holds everything
	Last      uint64    `json:"last"`      // seq of the stream's last message

	Pending      uint64 `json:"pending"`       // messages not in the log yet; an upper bound if the stream has other subjects too
	PendingBytes uint64 `json:"pending_bytes"` // an estimate
	Messages     uint64 `json:"messages"`      // in the stream, including those retained for readers
	Bytes        uint64 `json:"bytes"`
	MaxBytes     uint64 `json:"max_bytes"` // the size limit; 0 if the stream has none

	Room    uint64 `json:"room"`              // bytes left; 0 without a limit
	Trouble string `json:"trouble,omitempty"` // why the stream cannot be read; "" if it can
}

// ConsumerStats is the lag of a durable consumer or a group in one stream. It is up to three seconds old.
type ConsumerStats struct {
	Name   string `json:"name"`
	Stream string `json:"stream"`
	// Checkpoint is the stream seq up to which it has finished.
	Checkpoint uint64 `json:"checkpoint"`
	// Pending counts the stored messages that it has not finished. With a filter and manual commits it is an upper bound.
	Pending uint64 `json:"pending"`
	// LagBytes estimates the size of all messages after Checkpoint. At three quarters of the stream's limit, the
	// collector purges the oldest of them.
	LagBytes uint64 `json:"lag_bytes"`
}

// LiveReaderStats is what one stream retains for a reader that is neither durable nor a group. It is up to three seconds old.
type LiveReaderStats struct {
	Name   string `json:"name"` // of its consumer on the server
	Stream string `json:"stream"`
	// Started is when the reader started, or last reconnected.
	Started time.Time `json:"started"`
	// HeldMessages counts the messages from its position on that are already in the log, whatever its filter.
	HeldMessages uint64 `json:"held_messages"`
	// HeldBytes estimates their size.
	HeldBytes uint64 `json:"held_bytes"`
	// IdleSeconds is how long the collector has seen it make no progress.
	IdleSeconds uint64 `json:"idle_seconds"`
	// Stalled is set after a minute of that. The reader then holds at most a quarter of the stream, instead of three.
	Stalled bool `json:"stalled"`
	// Gone is set if the server no longer reports its consumer. The hold lasts another minute, in case it reconnects.
	Gone bool `json:"gone"`
}

// HandlerStats are the counters of one handler since the start.
type HandlerStats struct {
	Name    string `json:"name"`    // its URL, or the name of a user handler
	Records uint64 `json:"records"` // written, handled or sent
	Bytes   uint64 `json:"bytes"`
	// Console and user handlers: records skipped because the queue was full; user handlers: also those that Close
	// did not wait for; otlp: records that were refused.
	Skipped uint64 `json:"skipped"`
	Errors  uint64 `json:"errors"` // failed console writes, user handler calls and requests; format errors; unusable files
	Files   int    `json:"files"`  // files that it has written to

	// For a handler with one file:
	File string `json:"file,omitempty"` // relative to the log directory
	From Place  `json:"from,omitzero"`  // where this start began to write
	To   Place  `json:"to,omitzero"`    // the end of the last commit

	// For otlp handlers:
	Missed  uint64  `json:"missed,omitempty"`  // log files that were deleted before they were sent
	Behind  float64 `json:"behind,omitempty"`  // seconds since the receiver last had the whole log
	Unsent  uint64  `json:"unsent,omitempty"`  // after Close: records left for the next start to export
	Failure string  `json:"failure,omitempty"` // why the export is failing; "" if it is not
}

// A Place is a position in a log file or in one of its rotated files.
type Place struct {
	Generation uint64 `json:"generation"` // the number that the file has or gets when it is rotated
	Offset     int64  `json:"offset"`
}
