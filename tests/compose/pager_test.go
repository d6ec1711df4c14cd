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

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A pager has the alerts that a project's webhook has received.
type pager struct {
	*project
	webhook  string
	natsPort int
}

func (p pager) messages() (all []string) {
	for line := range strings.Lines(containerLog(p.t, p.webhook)) {
		var body struct{ Content string }
		testutil.Must(p.t, json.Unmarshal([]byte(line), &body))
		all = append(all, body.Content)
	}
	return all
}

// await waits until a text has alerted n times. Alerts follow the real clock, so that may take longer than harness.Until allows.
func (p pager) await(text string, n int, within time.Duration) {
	p.t.Helper()
	for end := time.Now().Add(within); strings.Count(strings.Join(p.messages(), ""), text) < n; time.Sleep(time.Second) {
		if time.Now().After(end) {
			p.t.Fatalf("got no alert number %d with %q:\n%s", n, text, strings.Join(p.messages(), "\n"))
		}
	}
}

// failPayments logs an error from outside of Compose, once for each age.
func (p pager) failPayments(ages ...time.Duration) {
	var records strings.Builder
	for _, age := range ages {
		fmt.Fprintf(&records, `{"time":%q,"level":"error","msg":"payment failed"}`+"\n", time.Now().Add(-age).Format(time.RFC3339))
	}
	password := p.shell(guide(p.t).With("/run/secrets/w1/password").Text)
	env := []string{
		fmt.Sprint("LOGBRAID_NATS_URL=nats://127.0.0.1:", p.natsPort), "LOGBRAID_APP=etl", "LOGBRAID_WORKER=w1",
		"LOGBRAID_NATS_USER=w1", "LOGBRAID_NATS_PASSWORD=" + strings.TrimSpace(password), "LOGBRAID_NATS_INBOX=_INBOX.w1",
		"LOGBRAID_BUFFER_DIR=" + p.t.TempDir(),
	}
	testutil.Value(execute("", env, nil, harness.Program(p.t, "logbraid"), "exec", "--", "printf", "%s", records.String()))
}

var surgeEnd = flag.Bool("surge-end", false, "also wait 15 minutes for the end of a surge, as the long run does")

func TestEachIncidentAlerts(t *testing.T) {
	const soon = 5 * time.Minute
	commands := needCompose(t)
	buildStubImages(t)
	p := pager{project: newProject(t, newest(commands)), natsPort: freeport.Get(t)}
	pagePort := freeport.Get(t)
	page := fmt.Sprintf("http://127.0.0.1:%d/", pagePort)
	p.env = append(p.env, "WORKERS=3", "ALERT=http://127.0.0.1:8080/", "PAGE_URL="+page,
		fmt.Sprint("NATS_PORT=", p.natsPort), fmt.Sprint("METRICS_PORT=", pagePort))
	p.do("build", "worker")
	p.do("up", "--build", "--detach", "collector")
	p.awaitHealthy("collector", 1)
	p.webhook = p.startWebhook()
	p.do("up", "--no-deps", "--detach", "worker")

	p.failPayments(40*time.Minute, 20*time.Minute, 0)
	p.await("payment failed", 1, soon)
	p.failPayments(make([]time.Duration, 600)...)
	p.await("surge at", 1, soon)
	for i, replica := range p.containers("worker")[:2] {
		docker(t, "rm", "--force", replica) // another replica drains its buffer
		p.await("worker died", i+1, soon)
		p.do("stop", "nats")
		p.await("records are not arriving", i+1, soon)
		p.do("start", "nats")
		p.await("records can arrive again", i+1, soon)
	}
	want := []string{
		"payment failed", "surge at",
		"worker died", "records are not arriving", "records can arrive again",
		"another death", "records are not arriving", "records can arrive again",
	}
	p.checkAlerts(want, page)
	if *surgeEnd || long.Wanted() {
		p.await("surge over", 1, 20*time.Minute)
		p.checkAlerts(append(want, "surge over"), page)
	}
}

// checkAlerts compares the kinds of all lines, and checks that each leads to its group.
func (p pager) checkAlerts(want []string, page string) {
	t := p.t
	var got []string
	kind := regexp.MustCompile(`surge at|surge over|another death|worker died|payment failed|records (are not arriving|can arrive again)`)
	ofExample := regexp.MustCompile(`round does not converge|price is off the formula`)
	group := regexp.MustCompile(`(?m)^.* \[group (\w+)\]$`)
	seen := map[string]bool{}
	for _, message := range p.messages() {
		t.Log(message)
		lines := group.FindAllStringSubmatch(message, -1)
		if len(lines) == 0 || !strings.Contains(message, "--dir /var/log/logbraid\n") || strings.Contains(message, "token") {
			t.Error("want groups, the log directory and no token in that message")
		}
		for _, m := range lines {
			line, id := m[0], m[1]
			// The example's usual errors alert once. A removed replica may count as vanished before another one finds its buffer.
			if (!ofExample.MatchString(line) || seen[id]) && !strings.Contains(line, "worker vanished") {
				got = append(got, kind.FindString(line))
			}
			seen[id] = true
			if _, err := p.logbraid("errors", id); err != nil && !isPartial(err) || !strings.Contains(message, "<"+page+"#group="+id+">") {
				t.Errorf("got %v for the group %s, want its records and a link", err, id)
			}
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the alerts\n%q, want\n%q", got, want)
	}
}
