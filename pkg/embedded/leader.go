package embedded

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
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
	// Marks means that the job marks its own start in the log. One of release 0.4.0 leaves that to the leader.
	Marks bool `json:"marks,omitempty"`
}

type joinAnswer struct {
	Settings leaderSettings  `json:"terms"`
	Page     string          `json:"page,omitempty"`
	Stats    collector.Stats `json:"stats"`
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

// admit answers a job that has not found the leader's settings in their file.
func (m *Master) admit(ctx context.Context, q joinRequest) (answer joinAnswer, err error) {
	switch {
	case m.isClosing():
		return answer, ErrClosed
	case time.Since(q.Time) > askTimeout:
		return answer, errors.New("the join request has expired")
	case !q.Marks:
		start, err := m.jobBuffer(q.Job)
		if err == nil {
			err = m.markStart(ctx, start, q.Time, []slog.Attr{slog.String("of_app", q.App), slog.Int("pid", q.PID)})
		}
		if err != nil {
			m.cfg.Diagnostics.Warn("cannot log the start of a job that shares the directory", "error", err)
		}
		m.reaper.scanNow()
	}
	return joinAnswer{Settings: m.settings(), Page: m.PageURL(), Stats: m.statsOf(q.Job)}, nil
}
