//go:build integration && unix

package programs

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// resumeScript defines resume, which leaves a durable read at given records and checks where the next one begins.
const resumeScript = `
import logbraid, os, signal, warnings
def resume(stops, **source):
    first = 0
    for i, stop in enumerate(stops):
        ids = []
        try:
            for record in logbraid.read(filter="id>=0", durable="a", **source):
                ids.append(record["id"])
                if ids[-1] >= stop and i % 2: raise KeyError
                if ids[-1] >= stop: break
        except KeyError: pass
        assert ids == list(range(first, stop + 1)), f"got {ids[0]} to {ids[-1]}, want {first} to {stop}"
        first = stop
`

func TestPythonDurableReadResumesExactly(t *testing.T) {
	j := newScript(t)
	p := j.script(resumeScript + `
import fcntl
os.mkdir("logs")
with open("logs/app.jsonl", "w") as log:
    for i in [*range(40000), 40005]:
        print('{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"a","msg":"row","id":%d,'
              '"app":"etl","worker":"w","run":"R%09d","seq":%d}' % (i, i % 3, i // 3 + 1), file=log)
os.environ.update(LOGBRAID_NATS_URL="not a URL", LOGBRAID_DELIVERY="neither")
resume([0, 1, 1, 777, 35000], state_dir="state")
def read(): return logbraid.read(durable="a", state_dir="state")
if not os.fork():
    for record in read():
        if record["id"] == 38000: os.kill(os.getpid(), signal.SIGKILL)
os.wait()
with open("state/a.lock") as lock: fcntl.flock(lock, fcntl.LOCK_EX)
first = next(read())["id"]
assert 35000 < first <= 38000, f"resumed at {first} after a kill at 38000"
warnings.simplefilter("error")
try: list(read())
except logbraid.MissedRecordsWarning: print("gap")
print([record["id"] for record in read()], list(read()), os.path.exists("logs/.logbraid/consumers"))
`)
	j.equal("output", p.Stdout()+p.Stderr(), "gap\n[40005] [] False")
}

// Python's read warns of missing records where the commands exit with 3, and not for another job's loss or for retention.
func TestPythonReadAgreesWithTheCommandsOnPartialAnswers(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	p := j.script(`
import glob, logbraid, os, socket, subprocess, sys, warnings
def command(*args, **env): return subprocess.run([*sys.argv[1:], *args], env={**os.environ, **env}, capture_output=True)
def job(dir, rows, options=""):
    handler = f"json://{dir}/app.jsonl?rotate=4KiB{options}"
    command("run", "--dir", dir, "--", "seq", str(rows), LOGBRAID_HANDLERS=handler).check_returncode()
def ask(what, dir, **question):
    code = command("logs", dir, *(f"--{name}={value}" for name, value in question.items())).returncode
    counts = []
    for read in logbraid.read, logbraid.read_batches:
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            list(read(dir, **question))
        counts.append(any(each.category is logbraid.MissedRecordsWarning for each in caught))
    print(what, code, *counts)

for rows in 60, 60, 60, 1: job("cut", rows)
ask("whole", "cut")
os.truncate(sorted(glob.glob("cut/app.jsonl.0*"))[0], 1000)
ask("cut", "cut")
ask("cut, a later job", "cut", job="last")

for rows in 60, 60, 60, 1: job("kept", rows, "&keep=2")
ask("kept", "kept")
ask("kept, since before", "kept", since="1h")
ask("kept, a later job", "kept", job="last")

job("drops", 1)
with socket.socket() as refusing:  # the worker's buffer overflows, and the next job recovers the rest
    refusing.bind(("127.0.0.1", 0))
    command("exec", "--nats-url=nats://127.0.0.1:%d" % refusing.getsockname()[1], "--buffer-dir=drops/.logbraid/buffer",
            "--buffer=256KiB", "--overflow=shed", "--close-timeout=1ms", "--", "seq", "10000")
ask("a waiting buffer", "drops")
job("drops", 1)
job("drops", 1)
ask("drops", "drops")
ask("drops, a later period", "drops", since="2099-01-01")
`, j.logbraid()...)
	j.equal("output", p.Stdout()+p.Stderr(), `whole 0 False False
cut 3 True True
cut, a later job 0 False False
kept 0 False False
kept, since before 3 True True
kept, a later job 0 False False
a waiting buffer 3 True True
drops 3 True True
drops, a later period 0 False False`)
}

func TestPythonReadsAStream(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	cfg := embedded.Config{Dir: j.path("central"), Delivery: "stream", FSync: "never"}
	cfg.Handlers = []string{"json://" + j.path("central/app.jsonl")}
	cfg.Stream.Keep = "1h"
	m := testutil.Value(embedded.Start(t.Context(), cfg))
	defer m.Close(context.Background())
	pub := testutil.Value(m.Publisher("w1"))
	for id := range 3000 {
		pub.Logger("a").Info("row", slog.Int("id", id))
		if id%1000 == 999 {
			testutil.Must(t, pub.Flush(t.Context()))
		}
	}
	j.env = append(j.env, m.ReaderEnv()...)
	p := j.script(resumeScript + `
source = {"url": os.environ.pop("LOGBRAID_NATS_URL"), "since": "30m"}
print(next(logbraid.read(filter="id>6", columns=["id", "worker"], **source)))
resume([0, 500, 999, 1000, 2500, 2999], **source)
for record in logbraid.read(filter="id>=0", group="g", **source):
    if record["id"] == 1999: break
first = next(logbraid.read(filter="id>=0", group="g", **source))["id"]
assert 1000 <= first <= 1999, f"the group resumed at {first}, want the batch of 1999"
`)
	j.equal("output", p.Stdout()+p.Stderr(), "{'id': 7, 'worker': 'w1'}")
}

// The collector must not take a slow script for a forgotten one while it works through the pipe.
func TestPythonLiveReadShowsProgressForEachRecord(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	server := harness.External(t, harness.CollectorSpec{Delivery: "stream"}).Server
	js := natsclient.JetStream(server.Connect())
	stream := testutil.Value(js.Stream(t.Context(), "LOGS"))
	awaitProgress := func(what, want string) {
		harness.Until(t, what, func() (found bool) {
			for info := range stream.ListConsumers(t.Context()).Info() {
				found = found || info.Config.Metadata[streams.ProgressKey] == want
			}
			return found
		})
	}
	j.env = append(j.env, "LOGBRAID_DELIVERY=stream")
	p := j.program(j.python("sys"), "-c", "import logbraid, sys\nfor _ in logbraid.read(url=sys.argv[1]): input()", server.URL)
	awaitProgress("the reader to start", "0")
	testutil.Value(js.Publish(t.Context(), "logs.etl.w", []byte(`["a", "b", "c"]`)))
	awaitProgress("three records in the pipe", "3")
	p.Send("")
	awaitProgress("the script's first record to count", "4")
}

func TestPythonReadRefusesWhatItsSourceCannotServe(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logbraid, pathlib, subprocess
url, popen = "nats://user:secret@127.0.0.1:1", subprocess.Popen
def checked(command, **options):
    assert "secret" not in str(command), command
    return popen(command, **options)
subprocess.Popen = checked
over_nats = {"dir": "other", "job": 1, "until_end": True, "state_dir": "s", "since": "1h", "durable": "a",
             "columns": ["logbraid_job"], "filter": "logbraid_job=1", "url": ""}
for arguments in ({"dir": url}, {"dir": pathlib.Path(url)}, {"group": "g"},
                  *({"url": url, name: value} for name, value in over_nats.items())):
    try: next(logbraid.read(**arguments))
    except ValueError as error: print(error)
`)
	j.equal("errors", p.Stdout()+p.Stderr(), `dir takes a log directory; to read from NATS, pass url="nats://..."
dir takes a log directory; to read from NATS, pass url="nats://..."
group needs url: only readers over NATS can share the records
pass either dir or url, not both
job needs a log directory, and cannot be combined with url
until_end needs a log directory, and cannot be combined with url
state_dir needs a log directory, and cannot be combined with url
since: needs LOGBRAID_DELIVERY=stream or a log directory: in direct delivery NATS stores nothing
durable="a": needs LOGBRAID_DELIVERY=stream or a log directory: in direct delivery NATS stores nothing
logbraid_job needs a log directory, and cannot be combined with url
logbraid_job needs a log directory, and cannot be combined with url
url takes the address of a NATS server, such as url="nats://127.0.0.1:4222"`)
}

func TestPythonReadsAPartWhereWarningsAreErrors(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logbraid, os, warnings
os.makedirs("logs/.logbraid")
with open("logs/.logbraid/part.json", "w") as part:
    part.write('{"version":1,"id":"log-a","of":2,"partitions":[0]}')
with open("logs/app.jsonl", "w") as log:
    print('{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"a","msg":"row",'
          '"app":"etl","worker":"w","run":"r","seq":1}', file=log)
warnings.simplefilter("error")
assert list(logbraid.read(columns=["seq"])) == [{"seq": 1}]
assert list(logbraid.read_batches(columns=["seq"])) == [[{"seq": 1}]]
`)
	p.WaitOK()
	const want = "logbraid: this is only part of the log: it covers partitions 0 of 2"
	if got := strings.TrimSpace(p.Stderr()); got != want {
		t.Errorf("got %q on stderr, want %q", got, want)
	}
}

// A script that logs steadily has its records gathered.
func TestPythonReadYieldsTheScriptsOwnNewestRecords(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logbraid, logging, time
logbraid.setup_logging(dir="logs")
for turn in range(1, 4):
    for i in range(100):
        time.sleep(0.01)
        logging.info("step")
    print(100 * turn - sum(r["msg"] == "step" for r in logbraid.read()), end=" ")
`)
	j.equal("missing records", p.Stdout(), "0 0 0 ")
}
