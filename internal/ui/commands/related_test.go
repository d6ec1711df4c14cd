//go:build unix

package commands

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestComputeFlagAndRelatedFlag(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	tradingJob(t, dir, 4, func() {})
	runScriptCases(t, dir, []scriptCase{
		{`logbraid logs --filter gain=2 --related trial --columns trial,fast,bars`, 0, `^trial,fast,bars\n2,10,\n2,,2\n2,,102$`},
		{`logbraid logs --filter gain=2 --related trial -n 1 --columns bars`, 0, `^bars\n102$`},
		{`logbraid query --csv --worker w1 --filter gain=5 --related trial`, 0, `^count\n6\w+: the related records span several jobs[^\n]*$`},
		{`logbraid query --csv --job last --filter gain=5 --related trial`, 0, `^count\n3$`},
		{`logbraid logs --json | logbraid query --csv --filter gain=2 --related trial -`, 0, `^count\n3$`},
		{`logbraid logs --level error --related trial`, 0, `^\w+: matches left out because they have no field "trial" for --related: 3$`},
		{`logbraid logs --filter gian=2 --related trial`, 0, `^[^\n]*did you mean "gain"\?$`},
		{`logbraid query --filter gain=2 --related trail`, 0, `did you mean "trial"`},
		{`logbraid logs --json | logbraid query --filter gain=2 --related trial --related logbraid_job -`, 0, `not kept apart`},
		{`logbraid logs -f --related trial`, 2, `cannot be combined with --follow`},
		{`logbraid logs --compute 'x=bars*gain' --sort x --limit 1 --columns trial,x`, 0, `^trial,x\n9,81$`},
		{`logbraid logs --compute 'x=bars*gain' --filter x=4 --related trial --columns x`, 0, `^x\n"*\n4\n-51$`},
		{`logbraid query 'sum(x)' --compute 'x=bars*gian'`, 0, `did you mean "gain"`},
		{`logbraid query 'count(x)' --compute 'x=1/(bars-2)' --csv`, 0, `^count\(x\)\n23\w+: "x" [^\n]*division by zero[^\n]*$`},
		{`logbraid query count/2 --logger trades --csv`, 0, `^count/2\n12$`},
	})
}
