//go:build integration && unix

package programs

import (
	"context"
	"log/slog"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// batchesScript defines append, which adds records to a log file, and ids, which returns those of a batch.
const batchesScript = `
import datetime, logbraid, math, os, signal, warnings
os.makedirs("logs", exist_ok=True)
def append(*seqs):
    with open("logs/app.jsonl", "a") as log:
        for seq in seqs:
            print('{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"a","msg":"row","id":%d,'
                  '"app":"etl","worker":"w","run":"AAAAAAAAAA","seq":%d}' % (seq, seq), file=log)
def ids(batch): return [record["id"] for record in batch]
`

func TestPythonBatchIsCommittedWhenTheNextIsRequested(t *testing.T) {
	j := newScript(t)
	p := j.script(batchesScript + `
import fcntl
append(*range(1, 10))
def batches(): return map(ids, logbraid.read_batches(durable="a", size=2))
try:
    for batch in batches():
        if 3 in batch: raise KeyError
except KeyError: print("after an exception", next(batches()))
if not os.fork():
    for batch in batches():
        if 5 in batch: os.kill(os.getpid(), signal.SIGKILL)
os.wait()
with open("logs/.logbraid/consumers/a.lock") as lock: fcntl.flock(lock, fcntl.LOCK_EX)
print("after a kill", list(batches()))
append(10)
print("with read", ids(logbraid.read(durable="a")))
`)
	j.equal("output", p.Stdout()+p.Stderr(), "after an exception [3, 4]\nafter a kill [[5, 6], [7, 8], [9]]\nwith read [10]")
}

func TestPythonPartialBatchEndsAfterWait(t *testing.T) {
	j := newScript(t)
	p := j.script(batchesScript + `
batches = logbraid.read_batches(follow=True, wait=datetime.timedelta(milliseconds=10), columns=["id"])
for seq in 1, 2, 3:
    append(seq)
    print(next(batches))
`)
	j.equal("output", p.Stdout()+p.Stderr(), "[{'id': 1}]\n[{'id': 2}]\n[{'id': 3}]")
}

func TestPythonBatchesGetPastGaps(t *testing.T) {
	j := newScript(t)
	p := j.script(batchesScript + `
append(1, 3, 5, 6)
with warnings.catch_warnings(record=True) as caught:
    for batch in logbraid.read_batches(size=3): print(ids(batch), [w.category.__name__ for w in caught])
    print("only gaps", list(logbraid.read_batches(filter="id>6")))
warnings.simplefilter("error")
for attempt in 1, 2:
    try:
        for batch in logbraid.read_batches(size=3, durable="a"): print(ids(batch))
    except logbraid.MissedRecordsWarning as error: print(len(str(error).splitlines()), "gaps")
`)
	j.equal("output", p.Stdout()+p.Stderr(), `[1, 3, 5] ['MissedRecordsWarning', 'MissedRecordsWarning']
[6] ['MissedRecordsWarning', 'MissedRecordsWarning']
only gaps []
[1, 3, 5]
2 gaps
[6]`)
}

func TestPythonBatchesOverNATS(t *testing.T) {
	long.Costly(t)
	for name, c := range map[string]struct{ delivery, script string }{
		"direct": {"direct", `
for group in "", "g":
    got = ids(next(logbraid.read_batches(size=7, wait=math.inf, group=group, **source)))
    assert got == list(range(got[0], got[0] + 7)), got`},
		"live": {"stream", `
got = []
for batch in logbraid.read_batches(size=7, wait=0, since="1h", **source):
    got += ids(batch)
    if len(got) > 30: break
assert got == list(range(len(got))), got`},
		"durable": {"stream", `
first = 0
for stop in 0, 7, 21, 28:
    got = []
    for batch in logbraid.read_batches(size=7, wait=math.inf, since="1h", durable="a", **source):
        got += ids(batch)
        if stop in got: break
    assert got == list(range(first, stop + 7)), f"got {got}, want {first} to {stop + 6}"
    first = stop`},
		"group": {"stream", `
def batches(): return map(ids, logbraid.read_batches(size=5, wait=math.inf, since="1h", group="g", **source))
member = batches()
stored = set(next(member))
failed = set(next(member))
del member
for batch in batches():
    assert not stored.intersection(batch), f"{batch} came again after its commit"
    failed.difference_update(batch)
    if not failed: break`},
	} {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			cfg := embedded.Config{Dir: j.path("central"), Delivery: c.delivery, FSync: "never"}
			cfg.Handlers = []string{"json://" + j.path("central/app.jsonl")}
			cfg.Stream.Keep = "1h"
			m := testutil.Value(embedded.Start(t.Context(), cfg))
			defer m.Close(context.Background())
			pub := testutil.Value(m.Publisher("w1"))
			j.env = append(j.env, m.ReaderEnv()...)
			const source = `source = {"url": os.environ["LOGBRAID_NATS_URL"], "filter": "id>=0"}`
			p := j.program(j.python("sys"), "-c", batchesScript+source+c.script+"\nprint('ok')")
			id := 0
			testutil.Until(t, "the script's result", func() bool {
				for range 5 {
					pub.Logger("a").Info("row", slog.Int("id", id))
					id++
				}
				testutil.Must(t, pub.Flush(t.Context())) // no message spans two of the group's batches
				return p.Stdout()+p.Stderr() != ""
			})
			p.WaitOK()
			j.equal("output", p.Stdout()+p.Stderr(), "ok")
		})
	}
}

// Each partial batch ends a loop over the consumer, and the next loop must not pick the job again.
func TestPythonBatchesStayWithThePreviousJob(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	p := j.script(`
import logbraid, subprocess
def job(script): subprocess.run(["logbraid", "run", "-q", "--", "sh", "-c", script], stdout=subprocess.DEVNULL, check=True)
job("seq 5000")
job("echo second")
got = []
for batch in logbraid.read_batches(job="previous", follow=True, size=5000, wait=0, filter="logger=stdout"):
    if not got: job("echo third")
    got += [record["msg"] for record in batch]
    if got[-1] in ("5000", "second"): break
print(len(got), got[-1])
`)
	j.equal("output", p.Stdout()+p.Stderr(), "5000 5000")
}
