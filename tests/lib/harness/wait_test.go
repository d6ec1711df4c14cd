//go:build unix

package harness

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitEndsAfterAnUnexpectedExit(t *testing.T) {
	for _, c := range []struct {
		name, script string
		beside, seen bool // another process keeps running; the test has waited for the exit
		want         string
	}{
		{"failure", "exit 3", true, false, "sh has exited (exit status 3)"},
		{"last process", "exit 0", false, false, "sh has exited (exit status 0)"},
		{"others go on", "exit 0", true, false, "not within 2m0s"},
		{"expected failure", "exit 3", false, true, "not within 2m0s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.beside {
				Start(t, Command{Args: []string{"cat"}})
			}
			p := Start(t, Command{Args: []string{"sh", "-c", c.script}})
			<-p.done
			if c.seen {
				p.Wait()
			}
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				err := poll(t, func() bool { return false })
				if early := time.Since(began) < HangTimeout/10; err == nil || err.Error() != c.want || early != strings.Contains(c.want, "exited") {
					t.Errorf("%v after %v, want %s", err, time.Since(began), c.want)
				}
			})
		})
	}
}
