//go:build unix

package programs

import "testing"

// pandasScript runs a program that imports NumPy or pandas, and returns its output.
func (j *job) pandasScript(text string) string {
	j.Helper()
	j.write("main.py", text)
	p := j.program(j.python("pandas"), "main.py")
	p.WaitOK()
	return p.Stdout() + p.Stderr()
}

func TestNumPyScalarsKeepTheirTypes(t *testing.T) {
	j := newScript(t)
	j.pandasScript(`
import logbraid, logging, numpy
with logbraid.setup_logging(dir="logs"):
    logging.info("row", extra={
        "win": numpy.float64(1) > 0, "nested": {"wins": list(numpy.arange(2) > 0)},
        "bare": [numpy.array(True), numpy.array(2**63 - 1), numpy.array(0.5), numpy.array(numpy.nan)],
        "text": [numpy.arange(2), numpy.datetime64(1, "ns"), numpy.ma.masked, numpy.dtype(bool)]})
`)
	r := j.log()[0]
	j.equal(r.String(), r.has(`"win":true,"nested":{"wins":[false,true]},"bare":[true,9223372036854775807,0.5,"NaN"],`+
		`"text":["[0 1]","1970-01-01T00:00:00.000000001","--","bool"]`), true)
}

func TestQueueBasedCalls(t *testing.T) {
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

func TestConfigureWorkerKeepsHandlers(t *testing.T) {
	j := newScript(t)
	p := j.script(`
import logbraid, logging, sys
logging.basicConfig(stream=sys.stdout, format="own %(message)s")
logbraid.configure_worker(None, "INFO", keep_existing_handlers=True)
logging.info("kept")
`)
	j.equal("a worker's own handler", p.Stdout(), "own kept")
}
