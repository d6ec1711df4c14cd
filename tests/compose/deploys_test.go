//go:build integration && linux

package compose

import (
	"encoding/json"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// shopScript is a service with a good release, one that logs an error each second, and one that fails as it starts.
const shopScript = `trap 'exit 0' TERM
if [ "$RELEASE" = crashing ]; then echo 'ERROR: DATABASE_URL is not set' >&2; exit 1; fi
while :; do
	echo 'level=info msg="order served"'
	[ "$RELEASE" = good ] || echo 'level=error msg="order has no currency"'
	sleep 1
done
`

var secondLoop = flag.Bool("second-loop", false, "also wait 20 minutes for a second crash loop, as the long run does")

// alertDelay covers the wait for similar records, the minute between two messages, and a slow machine.
const alertDelay = 150 * time.Second

// The deploys fill the twenty minutes between the two crash loops.
func TestBadDeploysAndCrashLoops(t *testing.T) {
	commands := needCompose(t)
	buildStubImages(t)
	p := pager{project: newProject(t, newest(commands))}
	p.makeOwnRepository(strings.Replace(guide(t).With("build: pricer").Text, "{LOGBRAID_APP: pricer}", `{LOGBRAID_APP: shop, RELEASE: "${RELEASE}"}`, 1))
	command := testutil.Value(json.Marshal([]string{"sh", "-c", shopScript}))
	p.write(map[string]string{"pricer/Dockerfile": wrapper(t) + "CMD " + string(command) + "\n"})
	p.env = append(p.env, "LOGBRAID_ALERT=http://127.0.0.1:8080/", "RELEASE=good")
	p.shell(startOwnServices(t))
	p.awaitHealthy("collector", 1)
	p.webhook = p.startWebhook()
	t.Cleanup(func() { t.Logf("alerts:\n%s", strings.Join(p.messages(), "\n\n")) })

	p.deploy("crashing")
	p.await("shop: crash loop, ", 1, 3*alertDelay)
	p.awaitIncidents("crash loop")
	p.deploy("good")
	firstLoopEnded := time.Now()
	id := p.resolveAndMute()
	mutedAt := len(p.messages())

	if *secondLoop || long.Wanted() {
		p.await("shop: crash loop over", 1, 10*time.Minute+alertDelay)
		p.awaitIncidents()
		time.Sleep(time.Until(firstLoopEnded.Add(20 * time.Minute))) // the pause is what is tested
		before := strings.Count(strings.Join(p.messages(), ""), "death")
		p.deploy("crashing")
		began := time.Now()
		p.await("death", before+1, time.Minute)
		t.Logf("the second loop alerted after %v", time.Since(began).Round(time.Second))
		p.awaitIncidents("crash loop")
	}
	if later := strings.Join(p.messages()[mutedAt:], "\n"); strings.Contains(later, id) {
		t.Errorf("the muted group has alerted:\n%s", later)
	}
	for _, line := range p.linesWith("crash loop") {
		if !strings.Contains(line, "DATABASE_URL is not set") {
			t.Errorf("got %q, want the cause of the loop", line)
		}
	}

	docker(t, "kill", p.containers("collector")[0])
	withoutCollector := func(args ...string) string {
		return p.do(append([]string{"run", "--rm", "-T", "--no-deps", "collector"}, args...)...)
	}
	if out := withoutCollector("mute"); !strings.Contains(out, id) {
		t.Errorf("got these mutes after a kill, want %s:\n%s", id, out)
	}
	withoutCollector("resolve", id)
	if out := withoutCollector("mute"); strings.Contains(out, id) {
		t.Errorf("got these mutes after resolve, want none:\n%s", out)
	}
}

// resolveAndMute deploys the same bad release twice. It returns the ID of its error, which goes on and is muted.
func (p pager) resolveAndMute() (id string) {
	const message = "order has no currency"
	p.deploy("bad")
	p.await(message, 1, alertDelay)
	id = regexp.MustCompile(`\[group (\w+)\]`).FindStringSubmatch(p.linesWith(message)[0])[1]
	p.deploy("good")
	p.mark(id, "resolved", "resolve", id)

	p.deploy("bad")
	p.await("shop: error is back after it was resolved", 1, alertDelay)
	p.mark(id, "back", "mute")

	const muteFor = 90 * time.Second // longer than an alert takes
	began := time.Now()
	p.mark(id, "muted", "mute", id, "--for", muteFor.String())
	p.await("shop: error goes on after its mute", 1, muteFor+alertDelay)
	if lines := p.linesWith(message); time.Since(began) < muteFor || len(lines) != 3 {
		p.t.Errorf("got these alerts %v after the mute, want the third after %v:\n%s", time.Since(began), muteFor, strings.Join(lines, "\n"))
	}
	p.mark(id, "muted", "mute", id, "--for", "forever")
	return id
}

func (p pager) deploy(release string) {
	p.env = append(p.env, "RELEASE="+release)
	p.do("up", "--no-deps", "--detach", "worker")
}

// mark runs a command in the collector's container, and then checks how "errors" marks a group.
func (p pager) mark(id, want string, command ...string) {
	p.t.Helper()
	p.t.Log(p.do(append([]string{"exec", "-T", "collector", "logbraid"}, command...)...))
	if out, _ := p.logbraid("errors"); !strings.Contains(out, id+"  ["+want) { // a replaced container may leave the log incomplete
		p.t.Errorf("got these groups, want %s as %s:\n%s", id, want, out)
	}
}

func (p pager) linesWith(text string) []string {
	return regexp.MustCompile(`(?m)^.*`+regexp.QuoteMeta(text)+`.*$`).FindAllString(strings.Join(p.messages(), "\n"), -1)
}

// awaitIncidents waits for the kinds of the incidents that the page shows. A loop's first alert may come before its third death.
func (p pager) awaitIncidents(want ...string) {
	p.t.Helper()
	harness.Until(p.t, fmt.Sprintf("the incidents %q", want), func() bool {
		out, _ := p.logbraid("stats", "--json")
		var stats struct{ Incidents []collector.Incident }
		testutil.Must(p.t, json.Unmarshal([]byte(out), &stats))
		return slices.EqualFunc(stats.Incidents, want, func(i collector.Incident, kind string) bool { return i.Kind == kind })
	})
}
