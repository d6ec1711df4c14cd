// Package mutants breaks the product on purpose, one rule at a time, and sees that a test fails each time. It answers the question that
// tests which pass leave open: would they fail if the product were wrong?
//
//	TEST_LONG=1 go test -v ./tests/mutants                    all of them, with a table of the results
//	TEST_LONG=1 go test ./tests/mutants -run TestMutants/ack  those whose name has "ack"
//
// A mutant names a function and what is left out or changed in it, not its text, so that it outlives most refactorings. The compiler is
// given the changed file in place of the real one (go test -overlay): nothing of this is in the product.
package mutants

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A mutant is one rule broken.
type mutant struct {
	name     string // what the product does wrong
	pkg      string // package
	function string // "name" or "Type.name"
	do       edit
	caughtBy string // the tests that must fail, as for -run; another package's behind its path: "pkg/x TestY"
}

var mutants = []mutant{
	{"an answer before the commit", "pkg/collector", "writer.commitNext", forceFalse("err"), "TestFailedCommitRollsBack"},
	{"resent records are written again", "pkg/collector", "writer.processBatch", forceFalse("writtenUpTo"), "TestDeduplicationSurvivesRestart"},
	{"what the publisher still has is not asked for", "pkg/collector", "decide", forceFalse("Oldest"), "TestModel"},
	{"any worker may write under another's name", "pkg/collector", "writer.decodeBatch", forceFalse("Subject"), "TestInvalidMessagesAreRejected"},
	{"recovery leaves what was not committed", "internal/store/logdir", "recovery.truncateAndSync", skip("Truncate"), "TestRecoveryFromKillAtEveryCall"},
	{"a commit counts without all of its bytes", "internal/store/logdir", "Dir.rangeMatchesChecksum", prepend("if true { return true, nil }"), "TestPowerCut"},
	{"files are not synced before an answer", "internal/store/logdir", "Dir.syncFiles", prepend("if true { return nil }"), "TestPowerCut"},
	{"what a failed sync was for is not written again", "internal/store/logdir", "rewrite", prepend("if true { return nil }"), "TestPowerCutAfterFailedSync"},
	{"two collectors on one directory", "internal/base/filesystem", "acquireLock", prepend("try = func(*os.File, bool) (bool, error) { return true, nil }"), "TestSecondLockFailsAndNamesHolder"},
	{"records are released when sent, not when acknowledged", "internal/worker/sender", "delivery.publish", prepend("d.ring.Release(d.out.batch.Last)"), "pkg/publisher TestCloseWithDeadline|TestDrainWithDeadline"},
	{"a full stream's refusal counts as an acknowledgement", "internal/worker/sender", "Sender.parsePubAck", forceFalse("Error"), "TestOnlyAStoredBatchIsAcknowledged"},
	{"the end of a run is not sent", "internal/worker/sender", "Sender.EndRun", prepend("if true { return nil }"), "pkg/publisher TestEveryRecordOnceInOrder|TestOverflowSheds"},
	{"a dead worker's records are thrown away", "internal/worker/sender", "drainer.sendBatch", prepend("if true { return false, nil }"), "pkg/publisher TestKilledUnderLoad|TestDrainWithDeadline"},
	{"a dropped record has no number", "internal/store/ring", "Ring.CountDrop", add("dropped", -1), "TestBatchCountsDrops"},
	{"a consumer goes on by seq in a replaced stream", "pkg/consumer", "feed.locateAndAttach", forceFalse("MismatchReason"), "tests/sim TestConsumersDetectRecreatedStream"},
	{"the verdicts of several logs are added up", "internal/admin/status", "CombinedVerdict", prepend("for i := range stored { stored[i].Runs = nil }"), "TestStoredLogExplainsUnseenRecords"},
	{"a consumer skips the record that it failed on", "pkg/consumer", "dirReader.handleResult", forceFalse("errStopped"), "TestDirRedeliversLastRecordAfterEarlyLoopExit"},
}

// Each mutant's place is still there. This is what tells after a refactoring that a mutant needs another function.
func TestMutantsApply(t *testing.T) {
	for _, m := range append(mutants, control) {
		if _, _, err := mutate(filepath.Join("..", "..", m.pkg), m.function, m.do); err != nil {
			t.Errorf("%s: %v: name another place that breaks this rule", m.name, err)
		}
	}
}

// control changes nothing. If it counts as caught, the other results prove nothing.
var control = mutant{"control", "pkg/consumer", "dirReader.handleResult", prepend("_ = 0"), "TestDirRedeliversLastRecordAfterEarlyLoopExit"}

// Each mutant compiles, and then an assertion of the tests for its rule fails.
func TestMutants(t *testing.T) {
	long.Only(t)
	all := append([]mutant{control}, mutants...)
	rows := make([]string, len(all))
	t.Cleanup(func() { logTable(t, rows) }) // after the parallel subtests
	for i, m := range all {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			want := caught
			if m.name == control.name {
				want = survived
			}
			out, err := m.runTests(t)
			got := resultOf(out, err == nil)
			rows[i] = fmt.Sprintf("%s\t%s\t%s\n", m.name, got, firstFailure(out))
			if got != want {
				t.Errorf("%s: got %s, want %s:\n%s", m.caughtBy, got, want, out)
			}
		})
	}
}

func logTable(t *testing.T, rows []string) {
	table := tabwriter.NewWriter(t.Output(), 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "mutant\tresult\tfailing test\n", strings.Join(rows, ""))
	testutil.Must(t, table.Flush())
}

// firstFailure returns the name and duration of the first test that failed, or "".
func firstFailure(out string) string {
	_, rest, _ := strings.Cut(out, "--- FAIL: ")
	line, _, _ := strings.Cut(rest, "\n")
	return line
}

// timeout is less than the minute or more that tests wait for a condition, so a wait that expires catches no mutant.
const timeout = "55s"

// runTests runs the mutant's tests with the rounds of the gate. Those of TEST_LONG would outlast the timeout.
func (m mutant) runTests(t *testing.T) (string, error) {
	root, err := filepath.Abs(filepath.Join("..", ".."))
	testutil.Must(t, err)
	path, text, err := mutate(filepath.Join(root, m.pkg), m.function, m.do)
	testutil.Must(t, err)
	list, err := overlay(t.TempDir(), map[string][]byte{path: text})
	testutil.Must(t, err)
	in, run, elsewhere := strings.Cut(m.caughtBy, " ")
	if !elsewhere {
		in, run = m.pkg, m.caughtBy
	}
	cmd := exec.Command("go", "test", "-tags=integration", "-count=1", "-vet=off", "-failfast",
		"-timeout="+timeout, "-overlay="+list, "-run="+run, "./"+in)
	cmd.Dir = root
	cmd.Env = append(cmd.Environ(), "TEST_LONG=", "TEST_FULL=", "CI=true")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

type result string

const (
	caught       result = "caught"
	survived     result = "survived"
	inconclusive result = "no result" // a timeout, a crash, a build error, or no such test
)

var crashPattern = regexp.MustCompile(`(?m)^(panic|fatal error): `)

func resultOf(out string, passed bool) result {
	switch {
	case strings.Contains(out, "no tests to run"), crashPattern.MatchString(out):
		return inconclusive
	case passed:
		return survived
	case strings.Contains(out, "--- FAIL"):
		return caught
	}
	return inconclusive
}

func TestOnlyFailedAssertionCatches(t *testing.T) {
	for out, want := range map[string]result{
		"--- FAIL: TestA (0.00s)\n    a_test.go:9: got 1, want 2\n": caught,
		"--- FAIL: TestA (0.00s)\npanic: runtime error\n":           inconclusive,
		"panic: test timed out after 5m0s\n":                        inconclusive,
		"FAIL\ta [build failed]\n":                                  inconclusive,
		"ok  \ta\t0.1s [no tests to run]\n":                         inconclusive,
		"ok  \ta\t0.1s\n":                                           survived,
	} {
		if got := resultOf(out, strings.HasPrefix(out, "ok")); got != want {
			t.Errorf("%q: got %s, want %s", out, got, want)
		}
	}
}
