package page

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const progressEvery = 250 * time.Millisecond

// A progressEvent is one of the events that answer a question with the parameter "progress". The last has Answer or Problem.
type progressEvent struct {
	Percent int64  `json:"percent"` // of the files that are being read
	Answer  any    `json:"answer,omitempty"`
	Problem string `json:"problem,omitempty"`
}

// withProgress answers with events: how far read has come, and then its result. They are sent from another goroutine, so a
// slow browser does not hold up the reading.
func withProgress(w http.ResponseWriter, read func(progress func(done, total int64)) (any, error)) {
	events := newEvents(w)
	var percent atomic.Int64
	answer, err := func() (any, error) {
		var reporter sync.WaitGroup
		finished := make(chan struct{})
		defer reporter.Wait()
		defer close(finished)
		reporter.Go(func() {
			for {
				select {
				case <-finished:
					return
				case <-time.After(progressEvery):
					_ = events.send(progressEvent{Percent: percent.Load()}) // a browser that has gone cancels the request
				}
			}
		})
		return read(func(done, total int64) { percent.Store(100 * done / max(1, total)) })
	}()
	last := progressEvent{Percent: 100, Answer: answer}
	if err != nil {
		last = progressEvent{Problem: err.Error()}
	}
	_ = events.send(last)
}
