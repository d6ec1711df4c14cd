//go:build unix

package compat

import (
	"strings"
	"testing"
)

// A storedJob is a directory that logbraid or the Python module writes. The release runs write, and today's code runs
// resume; both are shell scripts that must succeed.
type storedJob struct{ name, write, resume string }

var storedJobs = []storedJob{
	// Opening a FIFO returns when the job's command has opened it. The second job outlives the owner of the directory.
	{"shared", `mkfifo first second
		logbraid run -- cat first >/dev/null & owner=$!
		exec 3>first
		logbraid run -- cat second >/dev/null 3>&- & guest=$!
		exec 4>second
		seq 1 500 >&3; seq 501 1000 >&4
		exec 3>&-; wait $owner
		seq 1001 1500 >&4
		exec 4>&-; wait $guest`,
		`logbraid run -- seq 1501 1600
		logbraid logs --logger stdout --columns msg | sed 1d | sort -n >found; seq 1600 | cmp - found`},
	{"python", python + `orders.py pool
		PYTHONPATH="$SITE" python3 -c 'import logbraid; list(logbraid.read(durable="next"))'`,
		python + `orders.py handlers
		PYTHONPATH="$SITE" python3 -c 'import logbraid
new = [r["msg"] for r in logbraid.read(durable="next", filter="logger=orders")]
assert new == ["key=***"], new'`},
	{"accepted", `logbraid run --handler 'json://logs/app.jsonl?rotate=100KiB' -- seq 4000 >/dev/null
		rm logs/app.jsonl.000002
		if logbraid verify logs; then exit 1; fi
		logbraid verify --accept 'deleted by mistake' logs`,
		`logbraid run --handler 'json://logs/app.jsonl?rotate=100KiB' -- echo more
		logbraid verify --json logs | grep 'deleted by mistake'`},
	{"otlp", `logbraid run --otlp-listen 0 -- true; logbraid otlp-env --token >token`,
		`logbraid otlp-env --token | cmp - token
		logbraid run --otlp-listen 0 -- python3 "$TESTDATA/python/post.py" "$(cat token)"
		logbraid logs --json | grep '"msg":"posted"'`},
}

func TestStoredJobs(t *testing.T) {
	eachRelease(t, "0.4.0", func(t *testing.T, old tree) {
		needsPython(t)
		for _, job := range storedJobs {
			t.Run(job.name, func(t *testing.T) { job.checkUpgrade(t, old, current(t)) })
		}
	})
}

// checkUpgrade checks records, jobs and verdict, before today's code has written to the directory and after.
func (job storedJob) checkUpgrade(t *testing.T, old, now tree) {
	dir := t.TempDir()
	sh := func(v tree, script string) string {
		t.Helper()
		r := v.sh(t, dir, "", "set -e; "+script)
		if r.code != 0 {
			t.Fatalf("%s: %s\nexit code %d\n%.2000s%s", v.name, script, r.code, r.stdout, r.stderr)
		}
		return r.stdout
	}
	// With a file missing, logs warns and may exit with 3.
	const listRecords, listJobs = "logbraid logs --json || [ $? = 3 ]", "logbraid jobs --json"
	sh(old, job.write)
	records, jobs := sh(old, listRecords), matches(`"id": *("\w+")`, sh(old, listJobs))
	if records == "" || len(jobs) == 0 {
		t.Fatalf("the release finds %d bytes of records and %d jobs", len(records), len(jobs))
	}
	for _, script := range []string{"true", job.resume} {
		sh(now, script)
		sh(now, "logbraid verify logs")
		if !strings.HasPrefix(sh(now, listRecords), records) {
			t.Errorf("after %q the log does not begin with the release's records", script)
		}
		found := sh(now, listJobs)
		for _, id := range jobs {
			if !strings.Contains(found, id) {
				t.Errorf("after %q job %s is gone: %s", script, id, found)
			}
		}
	}
}

// Release 0.6.0 panics on a line of pairs alone while it reads the log for alerts, and again at every later start.
func TestStoredPoisonLineIsHandled(t *testing.T) {
	eachRelease(t, "0.6.0", func(t *testing.T, old tree) {
		const run = `LOGBRAID_ALERT='cat >>alerts.txt' logbraid run -- `
		dir := t.TempDir()
		if r := old.sh(t, dir, "", run+"echo level=ERROR code=5"); r.code == 0 {
			t.Skip("this release does not panic")
		}
		r := current(t).sh(t, dir, "", run+"echo next && grep code=5 alerts.txt >/dev/null && logbraid errors")
		if r.code != 0 || !strings.HasPrefix(r.stdout, "next\n") || !strings.Contains(r.stdout, "code=5") {
			t.Errorf("%+v", r)
		}
	})
}
