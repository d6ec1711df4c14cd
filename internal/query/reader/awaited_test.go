package reader

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestFollowerStartsBeforeAnotherProgramsFile(t *testing.T) {
	for name, exists := range map[string]bool{"missing.log": false, "empty.log": true, "missing.jsonl": false, "empty.jsonl": true} {
		t.Run(name, func(t *testing.T) {
			withLog(t, func(l *liveLog) {
				l.path = filepath.Join(l.dir(), name)
				if exists {
					l.write()
				}
				other := newLog(l.t)
				other.write()
				l.follow(Request{Selection: Selection{Last: 1}}, other.path)
				l.want()
				testutil.AppendFile(l.t, l.path, externalLines(1, 2))
				l.want(1, 2)
				other.write(3)
				l.want(3)
			})
		})
	}
}

// The generations order a logbraid log's files. For another program's it would be their modification times.
func TestFollowerStartsBeforeALogbraidLogNamedLikeText(t *testing.T) {
	withLog(t, func(l *liveLog) {
		l.path = filepath.Join(l.dir(), "orders.log")
		if err := open(l.t, l.path).Read(l.t.Context(), Request{}, collectNumbers(new([]int))); !errors.Is(err, ErrNoLog) {
			l.t.Errorf("a finite read got %v, want ErrNoLog", err)
		}
		l.follow(Request{})
		l.write(1)
		l.want(1)
		for generation := 1; generation <= 3; generation++ {
			l.rotate(generation)
			l.write(generation + 1)
		}
		earlier := time.Unix(1e9, 0)
		testutil.Must(l.t, os.Chtimes(l.name(2), earlier, earlier))
		l.want(2, 3, 4)
	})
}
