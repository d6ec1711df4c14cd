//go:build unix

package compat

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// alerts.json keeps the commands that warned with a stack under the key ID/warn, apart from those that failed with it.
func TestStoredAlertKeysByLevel(t *testing.T) {
	eachRelease(t, "0.13.0", func(t *testing.T, old tree) { checkAlertKeysByLevel(t, old, current(t)) })
}

func checkAlertKeysByLevel(t *testing.T, writer, reader tree) {
	const stack = `Traceback (most recent call last):\n  File \"a.py\", line 5, in send\n    post()\nOSError: reset`
	dir := t.TempDir()
	runJob := func(v tree, script, level string, wantAlert bool) {
		t.Helper()
		testutil.WriteFile(t, filepath.Join(dir, "line"), `{"level":"`+level+`","msg":"upload failed","stack":"`+stack+"\"}\n")
		testutil.WriteFile(t, filepath.Join(dir, script), "cat line\n")
		testutil.WriteFile(t, filepath.Join(dir, "alerts"), "")
		r := v.sh(t, dir, "", "LOGBRAID_ALERT='cat >>alerts' logbraid run --app shop -- sh "+script)
		alerts := testutil.ReadFile(t, filepath.Join(dir, "alerts"))
		if r.code != 0 || strings.Contains(alerts, "upload failed") != wantAlert {
			t.Fatalf("%s at level %s: got the alerts %q, want an alert: %t; %+v", script, level, alerts, wantAlert, r)
		}
	}
	runJob(writer, "orders.sh", "warn", true)
	if saved := testutil.ReadFile(t, filepath.Join(dir, "logs/.logbraid/alerts.json")); !strings.Contains(saved, `/warn"`) {
		t.Fatalf("got no key of a warning in %s", saved)
	}
	runJob(reader, "refunds.sh", "warn", true)
	runJob(reader, "orders.sh", "warn", false)
	runJob(reader, "orders.sh", "error", true)
	runJob(reader, "orders.sh", "error", false)
}

// What a release has learned to be usual stays so after an upgrade, and a real surge still alerts.
func TestStoredAlertRatesGiveNoFalseAlert(t *testing.T) { eachRelease(t, "0.20.0", checkAlertRates) }

func checkAlertRates(t *testing.T, old tree) {
	const day = 24 * time.Hour
	dir := t.TempDir()
	zero := time.Now().Add(-10 * day)
	var lines strings.Builder
	log := func(level, msg string, from, length, step time.Duration) {
		for at := from; at < from+length; at += step {
			fmt.Fprintf(&lines, `{"time":%q,"level":%q,"logger":%[3]q,"msg":%[3]q}`+"\n", zero.Add(at).Format(time.RFC3339Nano), level, msg)
		}
	}
	logDay := func(start time.Duration) {
		log("error", "office", start, 14*time.Hour, 30*time.Minute)
		log("warn", "nightly", start, 20*time.Second, 100*time.Millisecond)
		log("error", "shop", start, 10*time.Hour, time.Minute)
		log("error", "shop", start+10*time.Hour, 14*time.Hour, 20*time.Minute)
	}
	runJob := func(v tree) (alerts string) {
		t.Helper()
		testutil.WriteFile(t, filepath.Join(dir, "lines"), lines.String())
		testutil.WriteFile(t, filepath.Join(dir, "alerts"), "")
		lines.Reset()
		if r := v.sh(t, dir, "", "LOGBRAID_ALERT='cat >>alerts' logbraid run -q --app etl -- cat lines >/dev/null"); r.code != 0 {
			t.Fatalf("%+v", r)
		}
		return testutil.ReadFile(t, filepath.Join(dir, "alerts"))
	}
	for i := range 6 {
		logDay(time.Duration(i) * day)
	}
	if alerts := runJob(old); strings.Count(alerts, "[group") != 3 {
		t.Fatalf("got the alerts %q, want one for each group", alerts)
	}
	logDay(6 * day)
	logDay(7 * day)
	if alerts := runJob(current(t)); strings.Count(alerts, "[group") != strings.Count(alerts, "etl: still failing") {
		t.Errorf("got the alerts %q for two usual days, want at most a reminder", alerts)
	}
	log("error", "shop", 8*day, 5*time.Minute, time.Second)
	if alerts := runJob(current(t)); !strings.Contains(alerts, "surge") {
		t.Errorf("got the alerts %q, want a surge", alerts)
	}
}

// The state of 0.21.0 does not say when an error was last named. Those that have gone on for a day share the first reminder.
func TestStoredAlertStateGivesOnlyTheFirstReminder(t *testing.T) {
	longTest(t)
	dir := t.TempDir()
	var lines strings.Builder
	log := func(level, msg string, fromHoursAgo, toHoursAgo int) {
		for ago := 2 * fromHoursAgo; ago >= 2*toHoursAgo; ago-- {
			at := time.Now().Add(-time.Duration(ago) * 30 * time.Minute)
			fmt.Fprintf(&lines, `{"time":%q,"level":%q,"logger":%[3]q,"msg":%[3]q}`+"\n", at.Format(time.RFC3339Nano), level, msg)
		}
	}
	runJob := func(v tree, exitStatus int) (alerts string) {
		t.Helper()
		testutil.WriteFile(t, filepath.Join(dir, "lines"), lines.String())
		testutil.WriteFile(t, filepath.Join(dir, "job.sh"), fmt.Sprintln("cat lines; exit", exitStatus))
		testutil.WriteFile(t, filepath.Join(dir, "alerts"), "")
		lines.Reset()
		if r := v.sh(t, dir, "", "LOGBRAID_ALERT='cat >>alerts' logbraid run -q --app etl -- sh job.sh >/dev/null"); r.code != exitStatus {
			t.Fatalf("%+v", r)
		}
		return testutil.ReadFile(t, filepath.Join(dir, "alerts"))
	}
	log("error", "fixed", 90, 80)
	log("error", "orders", 50, 0)
	log("error", "refunds", 30, 0)
	log("warn", "slow", 50, 0)
	if alerts := runJob(release(t, "0.21.0"), 1); strings.Count(alerts, "[group") != 5 {
		t.Fatalf("got the alerts %q, want one for each group and one for the exit", alerts)
	}
	if alerts := runJob(current(t), 0); alerts != "" {
		t.Errorf("got the alerts %q for a job without errors, want none", alerts)
	}
	log("error", "orders", 0, 0)
	log("warn", "slow", 0, 0)
	alerts := runJob(current(t), 0)
	isReminder := strings.Contains(alerts, "etl: still failing: orders | 101 x") && strings.Contains(alerts, "etl: still failing: refunds | 60 x")
	if !isReminder || strings.Count(alerts, "[group") != 2 {
		t.Errorf("got the alerts %q, want one reminder of the two errors that go on", alerts)
	}
	log("error", "orders", 0, 0)
	log("error", "refunds", 0, 0)
	if alerts := runJob(current(t), 1); alerts != "" {
		t.Errorf("got the alerts %q after the reminder, want none", alerts)
	}
}
