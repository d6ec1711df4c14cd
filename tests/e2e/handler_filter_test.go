//go:build unix

package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func pick(random *rand.Rand, choices ...string) string { return choices[random.IntN(len(choices))] }

func randomRecord(random *rand.Rand) string {
	return fmt.Sprintf(`{"level":%q,"logger":%q,"msg":%q%s%s%s}`+"\n",
		pick(random, "debug", "info", "warn", "error"),
		pick(random, "etl", "etl.load", "orders"),
		pick(random, "row loaded", "Timeout after 5s", "a+b & 100%", "two\nlines", `"tenant":"acme"`, "Größe"),
		pick(random, "", `,"tenant":"acme"`, `,"tenant":"zeta"`, `,"tenant":null`, `,"tenant":["acme","x"]`),
		pick(random, "", `,"n":17`, `,"n":17.0`, `,"n":"17"`, `,"n":-3e2`, `,"n":true`),
		pick(random, "", `,"request":{"status":503,"tenant":"acme"}`, `,"duration_ms":300`, `,"url":"https://x"`))
}

func randomFilter(random *rand.Rand, depth int) string {
	if depth == 0 {
		return pick(random, "tenant=acme", "tenant!=acme", "tenant=acme,zeta", "tenant=*", "level>=warn", "level<error", "level=info",
			"logger=etl", "logger=etl.*", "worker=w1", "seq>100", "n=17", `n="17"`, "n<0", "number(n)>1", "request.status>=500",
			"duration_ms>250ms", "url=https://x", "timeout", "größe", `"a+b & 100%"`, "msg=*lines", "exit_status=0")
	}
	left, right := randomFilter(random, depth-1), randomFilter(random, random.IntN(depth))
	return pick(random, "(", "not (") + left + pick(random, " and ", " or ") + right + ")"
}

func TestFilteredFileEqualsFilteredLog(t *testing.T) {
	long.Costly(t)
	s := newTerminal(t)
	for seed := range uint64(long.Or(1, 40)) {
		random := rand.New(rand.NewPCG(seed, 0))
		s.home = t.TempDir()
		var input strings.Builder
		for range 400 {
			input.WriteString(randomRecord(random))
		}
		testutil.WriteFile(t, filepath.Join(s.home, "input"), input.String())
		filters := make([]string, 30)
		var handlers string
		for i := range filters {
			filters[i] = randomFilter(random, i%3)
			handlers += fmt.Sprintf("json://logs/%d.jsonl?filter=%s ", i, url.QueryEscape(filters[i]))
		}
		// The whole log comes last, so readers must know that the others are parts.
		s.run("LOGBRAID_HANDLERS='" + handlers + "json://logs/whole.jsonl' logbraid run --level debug --fsync never -- cat input")

		selective := 0
		for i, filter := range filters {
			got := testutil.ReadFile(t, fmt.Sprintf("%s/logs/%d.jsonl", s.home, i))
			want := s.run("logbraid logs --json --filter '" + filter + "' 2>/dev/null")
			if got != want {
				t.Fatalf("seed %d, %s: the file has\n%s\nbut logs prints\n%s", seed, filter, got, want)
			}
			if n := strings.Count(got, "\n"); 0 < n && n < 400 {
				selective++
			}
		}
		if selective < len(filters)/2 {
			t.Errorf("seed %d: only %d filters select a part of the log", seed, selective)
		}
	}
}

func TestFilteredFileIsNotTakenForTheWholeLog(t *testing.T) {
	long.Costly(t)
	s := newTerminal(t)
	const job = `LOGBRAID_ALERT='cat >>alerts' logbraid run --handler 'json://logs/acme.jsonl?filter=tenant=acme' %s -- ` +
		`printf '{"msg":"placed","tenant":"acme"}\n{"level":"error","msg":"declined","tenant":"zeta"}\n'`
	const note = "acme.jsonl holds only the records that pass filter=tenant=acme"
	readers := []string{"logs", "query count", "errors", "jobs", "verify logs"}

	if out := s.run(fmt.Sprintf(job, "")); !strings.Contains(out, "alert") {
		t.Errorf("got no warning about alerts:\n%s", out)
	}
	for _, command := range readers {
		if out := s.run("logbraid " + command + " || true"); !strings.Contains(out, note) {
			t.Errorf("%s does not say %q:\n%s", command, note, out)
		}
	}

	s.home = t.TempDir()
	s.run(fmt.Sprintf(job, "--handler json://logs/whole.jsonl"))
	if alerts := s.run("cat alerts"); !strings.Contains(alerts, "declined") {
		t.Errorf("got the alerts %q, want the other tenant's error", alerts)
	}
	for _, command := range readers {
		if out := s.run("logbraid " + command); strings.Contains(out, note) {
			t.Errorf("%s reads the filtered file beside the whole log:\n%s", command, out)
		}
	}
}
