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

// Every master answers standbys on the control socket; see mode_standby.go. Requests and answers only ever gain keys.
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

type statsRequest struct {
	Job    string    `json:"job"`
	Joined time.Time `json:"joined,omitzero"`  // zero from a standby of release 0.4.0, which subtracts earlier findings itself
	Settle bool      `json:"settle,omitempty"` // the leader first commits what its stream holds
}

type statsAnswer struct {
	collector.Stats
	OfJob bool `json:"of_job"` // false from a leader of release 0.4.0, whose totals and SinceStart cover all jobs
}

func (l *leader) shareRoutes(mux *http.ServeMux) {
	route(l, mux, joinRoute, l.admit)
	route(l, mux, statsRoute, l.answerStats)
}

func route[Request, Answer any](l *leader, mux *http.ServeMux, path string, do func(context.Context, Request) (Answer, error)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var request Request
		var answer Answer
		err := json.NewDecoder(r.Body).Decode(&request)
		switch {
		case !l.started():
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
func (l *leader) admit(ctx context.Context, q joinRequest) (answer joinAnswer, err error) {
	m := l.m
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
	return joinAnswer{Settings: m.settings(), Page: l.pageURL(), Stats: l.statsOf(q.Job)}, nil
}

func (l *leader) answerStats(ctx context.Context, q statsRequest) (answer statsAnswer, err error) {
	l.m.reaper.scanNow()
	if q.Settle {
		err = l.admin.Collector.CatchUp(ctx)
	}
	if q.Job == l.m.job { // a nested master
		return statsAnswer{l.admin.Collector.JobStats(l.job), true}, err
	}
	if q.Joined.IsZero() {
		return statsAnswer{l.statsOf(q.Job), true}, err
	}
	return statsAnswer{l.admin.Collector.JobStats(collector.Job{ID: q.Job, Joined: q.Joined}), true}, err
}

// statsOf is for a standby that does not send the time of its start.
func (l *leader) statsOf(job string) collector.Stats {
	return l.admin.Collector.JobStats(collector.Job{ID: job, Joined: l.m.began})
}
