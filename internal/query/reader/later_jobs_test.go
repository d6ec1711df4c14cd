package reader

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/source"
)

func TestFollowerOfLastJobShowsLaterJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newJobLog(t)
		l.lead(jobA)
		time.Sleep(time.Second)
		l.lead(jobB)
		l.work(jobB)
		l.follow(Request{Selection: Selection{Job: "last"}})
		l.want(2, 3)
		l.lead(jobC)
		l.work(jobC)
		l.work(jobA) // recovered from its buffer
		l.want(4, 5)
	})
}

// Job A is a service that goes on logging. B has joined it.
func TestFollowerOfLastJobOmitsAnOlderOne(t *testing.T) {
	for last, want := range map[int][]int{0: {2, 3, 4}, 2: {3, 4}} {
		synctest.Test(t, func(t *testing.T) {
			l := newJobLog(t)
			l.lead(jobA)
			l.begin(jobB)
			l.work(jobB)
			l.work(jobB)
			l.work(jobA)
			l.work(jobA)
			l.follow(Request{Selection: Selection{Job: "last", Last: last}})
			l.want(want...)
			l.begin(jobC)
			l.work(jobC)
			l.work(jobA)
			l.end(jobA, "")
			l.want(7, 8)
			l.lead(jobD)
			l.work(jobD)
			l.end(jobD, "")
			l.want(11, 12, 13)
		})
	}
}

func TestFollowerOfNamedJobOmitsLaterJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newJobLog(t)
		l.lead(jobA)
		l.follow(Request{Selection: Selection{Job: jobA}})
		l.begin(jobB)
		l.work(jobB)
		l.work(jobA)
		l.want(1, 4)
	})
}

// A page resumes like this after it was restarted.
func TestResumedFollowerOfLastJobShowsLaterJobs(t *testing.T) {
	l := newJobLog(t)
	l.lead(jobA)
	l.begin(jobB)
	req := Request{Selection: Selection{Job: "last"}}
	followToEnd := func() (got []int) {
		err := open(t, l.path).only().Read(t.Context(), req, source.Sink{
			Skipped: new(source.SkipCounts),
			Show:    collectNumbers(&got),
			Wait:    func(time.Duration) error { return source.ErrStop },
			Mark: func(p source.Position) error {
				req.Resume = p
				return nil
			},
		})
		if err != source.ErrStop {
			t.Fatalf("the follower ended with %v", err)
		}
		return got
	}
	followToEnd()
	l.work(jobA)
	l.begin(jobC)
	l.work(jobC)
	if got, want := followToEnd(), []int{4, 5}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
