package export

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const (
	// memory is how long a receiver may hold accepted records in memory alone, and lose them when it is killed. VictoriaLogs looks
	// every five seconds for what is older than five seconds, and leaves out what it is merging: on a busy machine it has lost some
	// that were older than ten. The saved cursor trails by this time, and after a crash on either side sending resumes there.
	memory = 30 * time.Second
	// maxResends is how often outages make us resend one accepted record.
	maxResends = 3
	saveEvery  = 5 * time.Second

	version = 1
)

// probeAfter are the times after the last record at which an empty request checks that the receiver has survived.
var probeAfter = [...]time.Duration{2 * time.Second, 10 * time.Second, memory}

// state is the content of an exporter's file. Version 0 has only generation and offset.
type state struct {
	Version int `json:"version"`
	layout.Place
	File string `json:"file"` // that the cursor is in
	ID   string `json:"id"`   // Config.ID

	// Records that were given up and are not reported in the log yet, which takes none once the collector is closing.
	Refused int    `json:"refused,omitempty"`
	Why     string `json:"why,omitempty"`
}

// A checkpoint says that the receiver had accepted everything before a cursor at a time.
type checkpoint struct {
	cursor layout.Place
	read   uint64 // lines before it since the start, which orders checkpoints
	at     time.Time
}

// A window is what the receiver has accepted and may still forget.
type window struct {
	safe    checkpoint
	recent  []checkpoint // behind safe, oldest first
	outages []checkpoint // how far it had come at each of the last outages in which something was resent
}

func (w *window) newest() checkpoint {
	if n := len(w.recent); n > 0 {
		return w.recent[n-1]
	}
	return w.safe
}

// reached notes that every line before a cursor is settled.
func (w *window) reached(c checkpoint) {
	switch n := len(w.recent); {
	case c.read != w.newest().read:
		w.recent = append(w.recent, c)
	case n > 0: // only lines that the filter leaves out
		w.recent[n-1].cursor = c.cursor
	default:
		w.safe = c
	}
}

// alive notes that the receiver has answered.
func (w *window) alive() {
	for len(w.recent) > 0 && time.Since(w.recent[0].at) >= memory {
		w.safe, w.recent = w.recent[0], w.recent[1:]
	}
}

// outage returns where sending resumes.
func (w *window) outage() checkpoint {
	if len(w.recent) > 0 {
		w.outages, w.recent = append(w.outages, w.newest()), nil
	}
	if len(w.outages) > maxResends {
		if w.outages[0].read > w.safe.read {
			w.safe = w.outages[0]
		}
		w.outages = w.outages[1:]
	}
	return w.safe
}

// unreachable reports whether a failure may be the receiver's crash: nothing answered, or only its proxy.
func unreachable(err error) bool {
	status := answerOf(err).Status
	return err != nil && (status == 0 || status == http.StatusBadGateway || status == http.StatusGatewayTimeout)
}

// rewind goes back to what the receiver cannot have forgotten.
func (e *Exporter) rewind() {
	c := e.window.outage()
	e.tail.Close()
	e.tail.Place = c.cursor
	e.read, e.batch = c.read, batch{buffer: e.batch.buffer}
}

// probe checks on an idle receiver while it may forget records: a few times, and at once when it closes its connection. Any
// answer will do; Loki's to an empty request is 422.
func (e *Exporter) probe(ctx context.Context) error {
	if len(e.window.recent) == 0 {
		return nil
	}
	due := time.Since(e.window.newest().at) >= probeAfter[min(e.probes, len(probeAfter)-1)]
	if !due && (!e.Sink.Dropped() || e.probes > len(probeAfter)) {
		return nil
	}
	e.probes++
	if _, err := e.Sink.Send(ctx, nil); unreachable(err) {
		e.update(func(s *Stats) { s.Errors++ })
		return err
	}
	e.window.alive()
	return nil
}

// statePath keeps one file per address, so that a changed key or filter resumes where the old one was. Destinations that share
// an address, such as two tenants, get one each; the one that had the address's file keeps it.
func (c Config) statePath() string {
	own := c.State + "-" + c.ID
	if _, err := os.Stat(own); err == nil {
		return own
	}
	var s state
	if _, err := statefile.Load(c.State, version, &s); c.Shared && (err != nil || s.ID != c.ID) {
		return own
	}
	return c.State
}

// load reads the state. Without one, everything that there is of the log is sent.
func (e *Exporter) load(committed layout.Place) {
	e.State = e.statePath()
	if _, err := statefile.Load(e.State, version, &e.state); err != nil {
		e.Diagnostics.Warn("cannot read the export cursor; exporting the whole log", "to", e.To, "error", err)
		e.state = state{}
	}
	if e.state.Version > 0 && e.state.File != e.File {
		e.Diagnostics.Warn("the export's source file changed; exporting it from the beginning", "to", e.To, "file", e.File, "before", e.state.File)
		e.state.Place = layout.Place{}
	}
	e.saved = e.state
	e.state.Version, e.state.File, e.state.ID = version, e.File, e.ID
	e.tail = Resume(filepath.Join(e.Dir, filepath.FromSlash(e.File)), e.Filter, e.state.Place, committed)
	e.window.safe.cursor = e.tail.Place
	e.save()
}

func (e *Exporter) save() {
	if e.state.Place = e.window.safe.cursor; e.state == e.saved {
		return
	}
	err := statefile.SaveJSON(e.State, e.state, statefile.Private)
	if err == nil {
		e.saved = e.state
	} else if !e.unsaved {
		e.Diagnostics.Warn("cannot save the export cursor; a restart will resend records", "to", e.To, "error", err)
	}
	e.savedAt, e.unsaved = time.Now(), err != nil
}
