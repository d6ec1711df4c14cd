package otlp

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/reader"
)

// memory is how long a server may hold records in memory alone, and lose them when it is killed. VictoriaLogs looks every five seconds
// for what is older than five seconds, and leaves out what it is merging: on a busy machine it has lost some that were older than ten.
// So we note a place that is older than this, and send again from there after a crash, ours or the server's. To notice the server's,
// we ask for so long behind the last record whether it is still there.
const memory = 30 * time.Second

// load reads the place. Without one, everything that there is of the log is sent.
func (e *Exporter) load(committed logdir.Place) {
	var err error
	if e.state, err = os.OpenFile(e.State, os.O_RDWR|os.O_CREATE, 0o600); err == nil {
		var text []byte
		if text, err = io.ReadAll(e.state); err == nil && len(text) > 0 {
			err = json.Unmarshal(text, &e.safe)
		}
	}
	if err != nil {
		e.Diagnostics.Warn("cannot read how far the log was sent on; all of it is sent", "to", e.URL, "error", err)
		e.safe = logdir.Place{}
	}
	if e.safe.Generation == committed.Generation {
		e.safe.Offset = min(e.safe.Offset, committed.Offset) // a power cut has taken the rest, and it was sent
	}
	e.tail = reader.NewTail(e.Log, e.Filter, e.safe)
	e.back()
}

// back goes back to the place that is kept.
func (e *Exporter) back() {
	e.tail.Close()
	e.tail.Place, e.next, e.marked = e.safe, e.safe, time.Now()
}

// mark notes how far the log was sent: all of it when this is the last call, otherwise up to a place that is older than memory.
func (e *Exporter) mark(last bool) {
	switch {
	case last:
		e.note(e.tail.Place)
	case time.Since(e.marked) >= memory:
		e.note(e.next)
		e.next, e.marked = e.tail.Place, time.Now()
	}
}

// note writes down a place to go on from. The text always has the same length and replaces the old one in place. After a crash the
// file has either of them.
func (e *Exporter) note(safe logdir.Place) {
	if safe == e.safe {
		return
	}
	e.safe = safe
	text, _ := json.Marshal(safe)
	if _, err := e.state.WriteAt(fmt.Appendf(nil, "%-79s\n", text), 0); err != nil {
		e.Diagnostics.Warn("cannot note how far the log was sent on; a new start sends more of it again", "to", e.URL, "error", err)
	}
}
