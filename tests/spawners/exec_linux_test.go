package spawners

import (
	"context"
	"os"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// execMain replaces itself twice.
func execMain() {
	m := testutil.Value(embedded.FromEnv(context.Background()))
	m.Setenv("web") // must not reach the next generation
	publisher.Info("generation")
	if err := m.Close(context.Background()); err != nil {
		panic(err)
	}
	if len(os.Args) < 3 {
		panic(syscall.Exec(os.Args[0], append(os.Args, "again"), os.Environ()))
	}
}

func TestExecAfterCloseIsNoDeath(t *testing.T) {
	p := start(t, "exec", t.TempDir())
	p.wait(0)
	p.expectRecords(3, "master", `"msg":"generation"`)
	p.expectJobs("ended ended ended")
	p.expectClean()
}
