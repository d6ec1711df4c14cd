//go:build unix

package commands

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestBeginnerMistakesGetHints(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	tradingJob(t, dir, 1, func() {})
	checkScripts(t, dir, []shellCase{
		{`cd logs; logbraid errors`, 1, `current directory has one, which "--dir \." reads$`},
		{`logbraid logs error`, 1, `use --filter error$`},
		{`logbraid errors trial=17`, 1, `use --filter "trial=17"$`},
		{`logbraid query 'gain>1'`, 2, `use --filter "gain>1"\nFor help`},
		{`mkdir -p elsewhere; cd elsewhere; logbraid query count`, 1, `names another directory$`},
		{`logbraid logs level=error --since bogus`, 2, `^\w+: --since="bogus": .*\nFor help: .*$`},
		{`logbraid query count old/logs`, 1, `names another directory$`},
		{`cd logs; logbraid jobs .`, 0, `^number .*\n +1 `},
		{`logbraid jobs last`, 2, `"last": no such directory`},
		{`mkdir empty; logbraid serve empty --http 0`, 1, `no JSON log in empty`},
		{`mkdir -p "old texts"; echo ERROR >"old texts/a.log"; logbraid errors "old texts"`, 1, `pass the arguments "old texts"/\*\.log$`},
		{`mkdir -p notes; echo ERROR >notes/a.txt; logbraid errors notes`, 1, `names another directory$`},
		{`logbraid logs -v --grep x`, 0, `(?s)^logbraid .*--filter "not WORD"$`},
		{`logbraid logs -v 2>&1 >/dev/null`, 0, `^$`},
		{`logbraid logs -n -1`, 2, `^\w+: --tail="-1": .*\nFor help: .*$`},
		{`logbraid query --filter 'gain>bars/2'`, 2, `--compute "diff=gain-\(bars/2\)" --filter "diff>0"`},
		{`logbraid query --having 'sum(gain)!=sum(bars)'`, 2, `write "sum\(gain\)-sum\(bars\)!=0"`},
		{`logbraid query --filter 'gain<inf'`, 2, `write gain!=\+Inf`},
		{`logbraid logs --level warn -l error`, 2, `--level: takes one value`},
		{`logbraid query --sort count --sort gain --by gain`, 2, `--sort: takes one value`},
		{`logbraid jobs --since 1h --since 2h`, 2, `--since: takes one value`},
		{`logbraid query --level warn --level warn`, 0, `^count\n`},
		{`logbraid query --filter 'number(gain)=nan'`, 2, `write gain=NaN`},
		{`printf '{"level":"error","msg":"a\302\233b","k\302\233":1}\n' > c.log; logbraid errors c.log --json; logbraid fields c.log --json
			logbraid query --by msg c.log --json`, 0, `^[^\x{9b}]*k\\u009b[^\x{9b}]*$`},
		{`for c in logs query errors fields jobs tasks; do logbraid $c --help; done | awk 'length > 80'`, 0, `^$`},
	})
}
