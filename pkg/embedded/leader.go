package embedded

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	logreader "github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

// Every master answers standbys on the control socket; see share.go. Requests and answers only ever gain keys.
const (
	joinRoute  = "/share/v1/join"
	statsRoute = "/share/v1/stats"
)

type joinRequest struct {
	Job  string    `json:"job"`
	App  string    `json:"app"`
	PID  int       `json:"pid"`
	Time time.Time `json:"time"`
}

type joinAnswer struct {
	Terms terms           `json:"terms"`
	Page  string          `json:"page,omitempty"`
	Stats collector.Stats `json:"stats"`
}

func (m *Master) shareRoutes(mux *http.ServeMux) {
	route(m, mux, joinRoute, m.admit)
	route(m, mux, statsRoute, m.answerStats)
}

func route[Request, Answer any](m *Master, mux *http.ServeMux, path string, do func(context.Context, Request) (Answer, error)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var request Request
		var answer Answer
		err := json.NewDecoder(r.Body).Decode(&request)
		switch {
		case !m.leads.Load():
			err = errors.New("the master is starting")
		case err == nil:
			answer, err = do(r.Context(), request)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(answer) // fails only when the standby has gone
	})
}

// admit marks the start of a job in the log, ahead of its records.
func (m *Master) admit(ctx context.Context, q joinRequest) (joinAnswer, error) {
	switch {
	case m.isClosing():
		return joinAnswer{}, ErrClosed
	case time.Since(q.Time) > askTimeout:
		return joinAnswer{}, errors.New("the job has begun without an answer")
	}
	if err := logreader.NoteSharedJob(ctx, m.state.log, q.Job); err != nil {
		m.cfg.Diagnostics.Warn("--job may not find a job that shares the directory", "error", err)
	}
	link, err := sender.Connect(m.leftovers.target(), natsconn.Hooks{})
	if err != nil {
		return joinAnswer{}, err
	}
	defer link.Close()
	line := encode.GetLine()
	defer line.Free()
	line.Start(q.Time, record.Info, wire.OwnLogger, wire.MsgJobStarted)
	line.Str("of_app", q.App)
	line.Int("pid", int64(q.PID))
	err = link.SendRun(ctx, record.Identity{App: layout.OwnApp, Worker: ownName, Run: wire.InJob(q.Job, wire.NewRun())}, line)
	return joinAnswer{Terms: m.terms(), Page: m.PageURL(), Stats: m.statsOf(q.Job)}, err
}
