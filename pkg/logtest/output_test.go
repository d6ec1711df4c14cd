package logtest_test

import (
	"flag"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/logtest"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const endingVariable = "TEST_ENDING"

var endings = map[string]func(*testing.T){
	"pass":    func(*testing.T) {},
	"fail":    (*testing.T).Fail,
	"panic":   func(*testing.T) { panic("boom") },
	"fatal":   func(*testing.T) { logrus.Fatal("giving up") },
	"timeout": awaitPrint,
}

// awaitPrint exits as the timeout would, once standard error has text. The real timeout would race with a busy machine.
func awaitPrint(t *testing.T) {
	if !testing.Verbose() {
		testutil.Until(t, "the records", func() bool { return testutil.Value(os.Stderr.Stat()).Size() > 0 })
	}
	os.Exit(2)
}

func logAndEnd(t *testing.T, name string) {
	test := func(t *testing.T) {
		logtest.New(t).SetDefaults()
		logrus.Info("no database")
		endings[name](t)
	}
	if name != "timeout" {
		test(t)
		return
	}
	testutil.Must(t, flag.Set("test.timeout", "200ms")) // RunTests sets a deadline, but no alarm
	testing.RunTests(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{{Name: "Slow", F: test}})
}

func TestOutputHasTheRecordsOfAFailure(t *testing.T) {
	if name := os.Getenv(endingVariable); name != "" {
		logAndEnd(t, name)
		return
	}
	for name := range endings {
		for _, verbose := range []string{"-test.v=false", "-test.v=true"} {
			t.Run(name+verbose, func(t *testing.T) {
				t.Parallel()
				want := 1
				if name == "pass" && verbose == "-test.v=false" {
					want = 0
				}
				out, err := runEnding(t, name, verbose)
				if got := strings.Count(out, "no database"); got != want || (err == nil) != (name == "pass") {
					t.Errorf("got the record %d times, want %d; exit: %v\n%s", got, want, err, out)
				}
				if name == "fatal" && strings.Count(out, "giving up") != 1 {
					t.Errorf("want the fatal record once, got:\n%s", out)
				}
			})
		}
	}
}

func runEnding(t *testing.T, name, verbose string) (string, error) {
	out := testutil.Value(os.Create(t.TempDir() + "/out"))
	defer out.Close()
	cmd := testutil.Self(endingVariable + "=" + name)
	cmd.Args = append(cmd.Args, "-test.run=^TestOutputHasTheRecordsOfAFailure$", verbose)
	cmd.Stdout, cmd.Stderr = out, out
	err := cmd.Run()
	return testutil.ReadFile(t, out.Name()), err
}

func TestLogsInABubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := logtest.New(t)
		time.Sleep(time.Hour)
		logs.Publisher().Logger("").Error("late")
		if got := logs.Records(); len(got) != 1 {
			t.Errorf("got %v, want one record", got)
		}
	})
}

// A fuzz target must not call the methods of its *testing.F.
func FuzzLogsOfTheOuterTest(f *testing.F) {
	logs := logtest.New(f)
	f.Add("m")
	f.Fuzz(func(t *testing.T, msg string) {
		before := len(logs.Records())
		logs.Publisher().Logger("").Info(msg)
		if got := len(logs.Records()) - before; got != 1 {
			t.Errorf("got %d records, want 1", got)
		}
	})
}
