//go:build integration && unix

package programs

import (
	"os"
	"regexp"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// pandasScript runs a program that imports NumPy or pandas, and returns its output.
func (j *job) pandasScript(text string) string {
	j.Helper()
	j.write("main.py", text)
	p := j.program(j.python("pandas"), "main.py")
	p.WaitOK()
	return p.Stdout() + p.Stderr()
}

func TestPythonQueueStyleAPI(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logging, multiprocessing, sys
from logbraid import MPLoggingConfig, configure_worker, setup_logging
def work(queue):
    configure_worker(queue, logging.DEBUG, keep_existing_handlers=True)
    logging.debug("child")
console = logging.StreamHandler(sys.stdout)
with setup_logging(logging.INFO, [console], None, dir="logs") as cfg:
    assert isinstance(cfg, MPLoggingConfig) and cfg.listener.handlers == (console,) and cfg.listener.queue is cfg.queue
    cfg.listener.start()
    child = multiprocessing.get_context("fork").Process(target=work, args=(cfg.queue,)); child.start(); child.join()
    cfg.listener.stop()
    logging.info("after stop")
`)
	j.equal("console", p.Stdout()+p.Stderr(), "child")
	j.equal("log", j.log().messages(), "child|after stop")
}

func TestPythonReadFiltersRecords(t *testing.T) {
	j := newScript(t)
	j.script(`
import logbraid, logging
logbraid.setup_logging(dir="logs")
logging.getLogger().handle(logging.makeLogRecord({"msg": "old", "levelno": 20, "created": 1e9 + .5, "id": 1}))
logging.info("new", extra={"id": 2, "request": {"status": 500}, 'a,"b': "x" * 100000})
`)
	p := j.script(`
import datetime, logbraid, logging, warnings
def show(**arguments):
    try: print([tuple(row.values()) for row in logbraid.read(**{"filter": "id>0", "columns": ["id"], **arguments})])
    except (ValueError, OSError) as error:
        assert "--help" not in str(error), error
        print(type(error).__name__, str(error).split()[0])
with logbraid.setup_logging(dir="logs"): logging.info("second job", extra={"id": 3})
print(list(logbraid.read(filter="id<3", columns="request.status, msg")))
print([len(row['a,"b']) for row in logbraid.read(filter="id=2", columns=['a,"b'])])
old = datetime.datetime.fromtimestamp(1e9 + .5)
for since in old, old.date(), old.astimezone(datetime.timezone.utc) + datetime.timedelta(microseconds=1), datetime.timedelta(1), "1d":
    show(since=since)
for job in "last", "previous", 1: show(job=job)
with warnings.catch_warnings(record=True) as caught:
    show(columns=["idd"], job="last")
    print(caught[0].message)
show(since="lately"); show(columns=[]); show(job=9)
`)
	j.equal("output", p.Stdout()+p.Stderr(), `[{'request.status': None, 'msg': 'old'}, {'request.status': 500, 'msg': 'new'}]
[100000]
[(1,), (2,), (3,)]
[(1,), (2,), (3,)]
[(2,), (3,)]
[(2,), (3,)]
[(2,), (3,)]
[(3,)]
[(1,), (2,)]
[(1,), (2,)]
[(None,)]
none of the records has the column "idd"
ValueError since="lately":
ValueError columns
ValueError no`)
}

// Each record arrives while the job runs, and the loop ends with the job.
func TestPythonReadFollowsUntilJobEnds(t *testing.T) {
	j := newScript(t)
	j.write("job.py", `
import logbraid, logging, sys
with logbraid.setup_logging(dir="logs"): print(flush=True)
for line in sys.stdin: logging.info("row", extra={"id": int(line)})
`)
	p := j.script(`
import logbraid, subprocess, sys
with subprocess.Popen([sys.executable, "job.py"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as job:
    job.stdout.readline()
    job.stdin.write(b"1\n")
    for row in logbraid.read(filter="id>0", columns=["id"], until_end=True):
        print(row["id"], end=" ")
        if row["id"] < 3: job.stdin.write(b"%d\n" % (row["id"] + 1))
        else: job.stdin.close()
print("end")
`)
	j.equal("output", p.Stdout()+p.Stderr(), "1 2 3 end")
}

// The listing of the guide, over records of which one has no ID.
func TestPandasKeepsIDsExact(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	page, err := os.ReadFile("../../docs/guides/python.md")
	j.equal("read", err, nil)
	listing := regexp.MustCompile("(?s)```python\n# table.py\n(.*?)print").FindSubmatch(page)
	j.equal("the page has the listing", listing != nil, true)
	output := j.pandasScript(`
import logbraid, logging
with logbraid.setup_logging(dir="logs"):
    for n in range(3): logging.getLogger("orders").info("filled", extra={"id": 1790000000000000001 + n})
    logging.getLogger("orders").info("done")
` + string(listing[1]) + `print(frame.id.tolist(), frame.id.dtype, frame.time.dt.tz)`)
	j.equal("output", output, "[1790000000000000001, 1790000000000000002, 1790000000000000003, <NA>] Int64 UTC")
}
