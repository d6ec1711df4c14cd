package export

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/query/follow"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// replayWindowDuration is how long a receiver may hold accepted records only in memory, and so lose them if it is killed.
	// VictoriaLogs checks every five seconds for data older than five seconds, and skips data that it is merging; on a busy
	// machine it has lost records older than ten. The saved cursor lags by this time, and sending resumes from it after a
	// crash on either side. It does not apply to a receiver whose results are [Result.Durable].
	replayWindowDuration = 30 * time.Second
	// maxResends limits how many times outages cause one accepted record to be resent.
	maxResends = 3
	saveEvery  = 5 * time.Second
	// restAfter is the pause in the log after which the state is saved early. Each save syncs the disk, so the pauses between
	// the records of a steady log must not count.
	restAfter = time.Second

	version = 1
)

// probeAfter are the times after the last record at which an empty request checks that the receiver has survived.
var probeAfter = [...]time.Duration{2 * time.Second, 10 * time.Second, replayWindowDuration}

// state is the content of an exporter's state file. Version 0 has only generation and offset.
type state struct {
	Version int `json:"version"`
	layout.Cursor
	File string `json:"file"` // the file that the cursor refers to
	ID   string `json:"id"`   // Config.ID

	Cutoff   cutoff `json:"cutoff,omitzero"`
	Accepted string `json:"accepted,omitempty"` // Sink.Accepted: lines after the cursor

	// Settled is how far the export has come. It is ahead of the cursor by the replay window, whose files the receiver has had.
	Settled     layout.Cursor `json:"settled,omitzero"`
	MissedFiles int           `json:"missed,omitempty"` // deleted before Settled, and not reported yet

	// Skipped records that are not reported in the log yet. They are saved because the log accepts no records once the
	// collector is closing.
	Refused       int    `json:"refused,omitempty"`
	RefusalReason string `json:"why,omitempty"`
}

// A checkpoint records that the receiver had accepted everything before a cursor at a given time.
type checkpoint struct {
	cursor    layout.Cursor
	linesRead uint64 // lines read before it since Start, which orders checkpoints
	at        time.Time
}

// A replayWindow tracks the records that the receiver has accepted but may still lose.
type replayWindow struct {
	durable checkpoint
	recent  []checkpoint // after durable, oldest first
	outages []checkpoint // the newest checkpoint at each of the last outages that caused a resend
}

func (w *replayWindow) newest() checkpoint {
	if n := len(w.recent); n > 0 {
		return w.recent[n-1]
	}
	return w.durable
}

// advance records that every line before a cursor is settled.
func (w *replayWindow) advance(c checkpoint) {
	switch n := len(w.recent); {
	case c.linesRead != w.newest().linesRead:
		w.recent = append(w.recent, c)
	case n > 0: // the cursor only passed lines that the filter excludes
		w.recent[n-1].cursor = c.cursor
	default:
		w.durable = c
	}
}

// promoteOldCheckpoints records that the receiver has responded, which makes the checkpoints older than replayWindowDuration safe.
func (w *replayWindow) promoteOldCheckpoints() {
	for len(w.recent) > 0 && time.Since(w.recent[0].at) >= replayWindowDuration {
		w.durable, w.recent = w.recent[0], w.recent[1:]
	}
}

// promoteAll makes every checkpoint safe, so that no settled line is resent.
func (w *replayWindow) promoteAll() {
	w.durable = w.newest()
	w.recent = nil
}

// recordOutage records an outage, and returns the checkpoint from which to resume.
func (w *replayWindow) recordOutage() checkpoint {
	if len(w.recent) > 0 {
		w.outages, w.recent = append(w.outages, w.newest()), nil
	}
	if len(w.outages) > maxResends {
		if w.outages[0].linesRead > w.durable.linesRead {
			w.durable = w.outages[0]
		}
		w.outages = w.outages[1:]
	}
	return w.durable
}

// isUnreachable reports whether a failure may mean that the receiver crashed: there was no response, or only one from its
// proxy.
func isUnreachable(err error) bool {
	status := asStatusError(err).Status
	fromProxy := status == http.StatusBadGateway || status == http.StatusGatewayTimeout
	return err != nil && (status == 0 || fromProxy)
}

// rewind moves the cursor back to the last checkpoint that the receiver cannot have lost.
func (e *Exporter) rewind() {
	c := e.window.recordOutage()
	e.tail.Close()
	e.tail.Cursor = c.cursor
	e.linesRead, e.batch = c.linesRead, batch{buffer: e.batch.buffer}
}

// probe sends an empty request to check on an idle receiver while it may still lose records: at the times in probeAfter, and
// at once when it closes its connection. Any response from the receiver counts, even an error.
func (e *Exporter) probe(ctx context.Context) error {
	if len(e.window.recent) == 0 {
		return nil
	}
	due := time.Since(e.window.newest().at) >= probeAfter[min(e.probes, len(probeAfter)-1)]
	if !due && (!e.Sink.PeerClosed() || e.probes > len(probeAfter)) {
		return nil
	}
	e.probes++
	if _, err := e.Sink.Send(ctx, nil); isUnreachable(err) {
		e.updateStats(func(s *Stats) { s.Errors++ })
		return err
	}
	e.window.promoteOldCheckpoints()
	return nil
}

// statePath returns the path of the state file. There is one per address, so that an export with a changed key or filter
// resumes where the old one stopped. Destinations that share an address, such as two tenants, get one file each; the one
// that already had the address's file keeps it.
func (c Config) statePath() string {
	own := c.StatePath + "-" + c.ID
	if _, err := os.Stat(own); err == nil {
		return own
	}
	var s state
	if _, err := statefile.Load(c.StatePath, version, &s); c.AddressIsShared && (err != nil || s.ID != c.ID) {
		return own
	}
	return c.StatePath
}

// load reads the state file. Without one, the retained log is sent from Config.Since.
func (e *Exporter) load(committed layout.Cursor) {
	e.StatePath = e.statePath()
	if found, err := statefile.Load(e.StatePath, version, &e.state); err != nil {
		e.Diagnostics.Warn("cannot read the export cursor; exporting the whole log", "to", e.Address, "error", err)
		e.state = state{}
	} else if !found && !e.Since.IsZero() {
		e.state.Cutoff = cutoff{Since: e.Since.UTC(), End: committed}
	}
	if e.state.Version > 0 && e.state.File != e.File {
		e.Diagnostics.Warn("the export's source file changed; exporting it from the beginning",
			"to", e.Address, "file", e.File, "before", e.state.File)
		e.state.Cursor, e.state.Settled = layout.Cursor{}, layout.Cursor{}
		e.state.Cutoff = cutoff{}
	}
	e.Sink.SetAccepted(e.state.Accepted)
	e.saved = e.state
	e.state.Version, e.state.File, e.state.ID = version, e.File, e.ID
	e.tail = ResumeTail(filepath.Join(e.Dir, filepath.FromSlash(e.File)), e.Filter, e.state.Cursor, committed)
	e.tail.Settled = e.state.Settled
	if committed.Before(e.tail.Settled) { // a power loss has truncated the log
		e.tail.Settled = committed
	}
	e.window.durable.cursor = e.tail.Cursor
	e.save()
}

// advance records that every line before a cursor is settled.
func (e *Exporter) advance(c checkpoint) {
	e.window.advance(c)
	if e.tail.Settled.Before(c.cursor) {
		e.tail.Settled = c.cursor
		e.advancedAt = c.at
	}
}

// isSaveDue reports whether to save the state. After a kill, a deleted file counts as missed unless the saved state is past its last
// record. So the state is also saved on entering another file, and once the export has come to rest: the next start may end the file there.
func (e *Exporter) isSaveDue() bool {
	isDueEarly := e.tail.Settled.Generation != e.saved.Settled.Generation || time.Since(e.advancedAt) >= restAfter
	return isDueEarly && !e.saveFailed || time.Since(e.savedAt) >= saveEvery
}

// countMissedFiles moves the files that the tail has skipped to the state and the counters.
func (e *Exporter) countMissedFiles() {
	e.updateStats(func(s *Stats) { s.MissedFiles += uint64(e.tail.MissedFiles) })
	e.state.MissedFiles += e.tail.MissedFiles
	e.tail.MissedFiles = 0
}

func (e *Exporter) save() {
	e.countMissedFiles()
	e.state.Cursor = e.window.durable.cursor
	e.state.Settled = e.tail.Settled
	e.state.Accepted = e.Sink.Accepted()
	if e.state == e.saved {
		return
	}
	err := statefile.SaveJSON(e.StatePath, e.state, statefile.ModePrivate)
	if err == nil {
		e.saved = e.state
	} else if !e.saveFailed {
		e.Diagnostics.Warn("cannot save the export cursor; a restart will resend records", "to", e.Address, "error", err)
	}
	e.savedAt, e.saveFailed = time.Now(), err != nil
}

// ResumeTail returns a Tail that reads the JSON file at path from a saved cursor. writerStart is the position at which the current
// collector started writing.
func ResumeTail(path string, f record.Filter, saved layout.Cursor, writerStart layout.Cursor) *follow.Tail {
	if saved.Generation == writerStart.Generation && saved.Offset > writerStart.Offset {
		saved = writerStart // a power loss truncated the file, so everything after writerStart is new
	}
	return follow.NewTail(path, f, saved)
}
