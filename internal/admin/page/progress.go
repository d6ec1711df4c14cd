package page

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const progressEvery = 250 * time.Millisecond

// A progressEvent is one event of the response to a request with the parameter "progress". The last one has Answer or
// Problem.
type progressEvent struct {
	Percent int64  `json:"percent"` // of the files that are being read
	Answer  any    `json:"answer,omitempty"`
	Problem string `json:"problem,omitempty"`
}

// withProgress responds with events: the progress of read, and then its result. Another goroutine sends the progress, so
// that a slow browser does not delay the read.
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
					_ = events.send(progressEvent{Percent: percent.Load()}) // a disconnect cancels the request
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
