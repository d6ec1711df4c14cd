//go:build unix

package remote

import (
	"bufio"
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func awaitOutput(t *testing.T, p *harness.Process, text string) {
	t.Helper()
	harness.Until(t, text, func() bool { return strings.Contains(p.Stdout()+p.Stderr(), text) })
}

// awaitEvent waits for a server-sent event that has all the words.
func awaitEvent(t *testing.T, url string, words ...string) {
	t.Helper()
	events := bufio.NewReader(get(t, url).Body)
	for last := ""; slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(last, word) }); {
		event, err := events.ReadString('\n')
		if err != nil {
			t.Fatalf("no event has %q: %v; the last: %s", words, err, last)
		}
		if event != "\n" {
			last = event
		}
	}
}

// The page that has the run's later records may be polled first. A third page stays idle, and must hold nothing up.
func TestFollowKeepsAMovingRunInOrder(t *testing.T) {
	t.Parallel()
	dirs := []string{writeLog(t, line(1, "old")+line(2, "old")), writeLog(t, line(3, "old"))}
	follower := start(t, "logs", "-f", "-n", "2", "--json", servePage(t, dirs[0]), servePage(t, dirs[1]), servePage(t, writeLog(t, "")))
	want := line(2, "old") + line(3, "old")
	awaitOutput(t, follower, strings.TrimSpace(want))
	for move := range 4 {
		seq := 4 + 2*move
		testutil.AppendFile(t, dirs[1-move%2]+"/app.jsonl", line(seq, "before the move"))
		testutil.AppendFile(t, dirs[move%2]+"/app.jsonl", line(seq+1, "after it"))
		want += line(seq, "before the move") + line(seq+1, "after it")
		harness.Until(t, "both records", func() bool { return len(follower.Stdout()+"\n") >= len(want) })
	}
	if got := follower.Stdout() + "\n"; got != want {
		t.Error(firstDifference(got, want))
	}
}

func TestRunningCollector(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	nats := harness.StartServer(t, harness.ServerSpec{}).URL
	dir := t.TempDir()
	collector := start(t, "collect", "--nats-url", nats, "--dir", dir, "--http", "0")
	awaitOutput(t, collector, "collecting")
	printer := start(t, "page", "--dir", dir)
	printer.WaitOK()
	printed := strings.TrimSpace(printer.Stdout())
	url, _, _ := strings.Cut(printed, "/?")
	askWith(t, nil, "errors", printed).expect(t, 0, "nothing went wrong")

	follower := start(t, "errors", "-f", "--retry-for", "0", url)
	clusterPage := servePage(t, printed)
	worker := testutil.Value(publisher.New(publisher.Config{NATS: natsserver.Config{URL: nats}, App: "etl", Worker: "w1"}))
	worker.Logger("load").Error("disk full")
	awaitOutput(t, follower, "disk full")
	awaitEvent(t, clusterPage+"/live", "disk full")
	awaitEvent(t, clusterPage+"/view", `"ok":true`, `"finished":false`, "disk full")
	testutil.Must(t, publisher.Do(t.Context(), func(context.Context) error {
		harness.Until(t, "the task", func() bool { return strings.Contains(ask(t, "tasks", "--dir", url).stdout, "table=orders") })
		return nil
	}, "table", "orders"))
	testutil.Must(t, worker.Close(testutil.Context(t)))
	ask(t, "verify", url).expect(t, 0, "complete")
	ask(t, "logs", "--json", url).expect(t, 0, "disk full")

	collector.Kill()
	answer{code: follower.Wait(), stderr: follower.Stderr()}.expect(t, 1, "cannot read "+url)
	awaitEvent(t, clusterPage+"/view", `"ok":false`, "cannot read "+url)
	if strings.Contains(collector.Output(), token[:12]) {
		t.Errorf("the collector shows the token: %s", collector.Output())
	}
}
