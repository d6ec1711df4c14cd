//go:build integration && unix

package programs

import "testing"

// systemd and Slurm signal every process of a service, and so the program behind a read.
func TestPythonReadThatIsCutShortRaises(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logbraid, os, signal, subprocess
os.mkdir("logs")
with open("logs/app.jsonl", "w") as log:
    for seq in range(1, 5001):
        print('{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"a","msg":"row",'
              '"app":"etl","worker":"w","run":"AAAAAAAAAA","seq":%d}' % seq, file=log)

started = []
class Popen(subprocess.Popen):
    def __init__(self, *args, **options):
        super().__init__(*args, **options)
        started.append(self)
subprocess.Popen = Popen

def ending(records):
    try: list(records)
    except Exception as e: return f"{type(e).__name__}: {e}"
    return "ends"

for handler in signal.SIG_DFL, signal.SIG_IGN:
    signal.signal(signal.SIGCHLD, handler)
    reads = []
    for sig in signal.SIGINT, signal.SIGTERM:
        code = 128 + sig if handler == signal.SIG_DFL else 1
        failure = f"OSError: logbraid ended with {code} before the end of the log"
        for read in logbraid.read, logbraid.read_batches:
            for options, want in ({}, failure), (dict(durable=f"d{len(started)}"), failure), (dict(follow=True), "ends"):
                records = read(**options)
                next(records)
                started[-1].send_signal(sig)
                reads.append((records, want, started[-1]))
    for records, want, process in reads:
        process.wait()  # it must end although its output is full
        got = ending(records)
        assert got == want, f"{process.args}, {handler!r}: got {got!r}, want {want!r}"
    assert len(list(logbraid.read())) == sum(map(len, logbraid.read_batches())) == 5000
    for record in logbraid.read(): break
    assert ending(logbraid.read("missing")).startswith("OSError")
    assert ending(logbraid.read(filter="(", follow=True)).startswith("ValueError: filter")
print("ok")
`)
	j.equal("output", p.Stdout()+p.Stderr(), "ok")
}
