//go:build integration && linux

package compose

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

const (
	slowWorkers = 3
	// slowTrial prints two lines, and ignores the request to stop.
	slowTrial = `    command: [sh, -c, "trap '' TERM; echo trial begins; echo pricing; sleep 3600"]
    stop_grace_period: 3s
    scale: 3
`
)

// Docker kills the workers at each "down", with nothing left to log. The manual's steps for a running project follow.
func TestRedeployKeepsAnswersWhole(t *testing.T) {
	commands := needCompose(t)
	buildStubImages(t)
	p := newProject(t, newest(commands))
	p.makeOwnRepository(guide(t).With("build: pricer").Text + slowTrial)
	p.write(map[string]string{"pricer/Dockerfile": wrapper(t)})
	p.shell(startOwnServices(t))
	p.awaitCount("msg=pricing", slowWorkers)
	for round := 1; round <= 3; round++ {
		p.do("down")
		p.do("up", "--detach")
		p.awaitCount(`msg="trial begins"`, (round+1)*slowWorkers)
		p.awaitCount("msg=pricing", (round+1)*slowWorkers)
		p.awaitCount(`logger=logbraid msg="worker died"`, round*slowWorkers)
		p.expectWholeAnswers()
	}
	p.drainAfterOutage()
	p.replacePageToken()
}

// awaitCount waits until exactly so many records match a filter.
func (p *project) awaitCount(filter string, want int) {
	p.t.Helper()
	harness.Until(p.t, fmt.Sprintf("%d records with %s", want, filter), func() bool {
		out, _ := p.logbraid("logs", "--json", "--filter", filter) // the collector may still be starting
		return strings.Count(out, "\n") == want
	})
}

func (p *project) expectWholeAnswers() {
	p.t.Helper()
	for _, command := range []string{"query", "errors", "jobs", "verify"} {
		if _, err := p.logbraid(command); err != nil {
			p.t.Errorf("got %v, want exit code 0", err)
		}
	}
}

// drainAfterOutage lets a batch end while the server is down, and delivers its records as the guide shows.
func (p *project) drainAfterOutage() {
	p.t.Helper()
	p.do("stop", "worker", "nats")
	_, _ = p.try("run", "--rm", "--no-deps", "-T", "worker", "echo", "batch done") // it exits with 3
	p.do("start", "nats")
	p.awaitHealthy("nats", 1)
	_, err := p.logbraid("drain", "/var/lib/logbraid/buffer")
	if err == nil || strings.Contains(err.Error(), "APPS") || !strings.Contains(err.Error(), "in a worker's container") {
		p.t.Errorf("drain as the collector's user: got %v, want a refusal that names a worker's container, and not APPS", err)
	}
	p.shell(guide(p.t).With("worker drain").Text)
	p.awaitCount(`msg="batch done"`, 1)
	p.awaitCount(`logger=logbraid msg="worker died"`, 4*slowWorkers)
	p.expectWholeAnswers()
}

func (p *project) replacePageToken() {
	p.t.Helper()
	before, err := p.logbraid("page")
	if err != nil {
		p.t.Fatal(err)
	}
	p.shell(strings.Replace(guide(p.t).With("page.json").Text, "myproject", p.name, 1))
	harness.Until(p.t, "a new token", func() bool {
		after, err := p.logbraid("page")
		return err == nil && after != before
	})
}
