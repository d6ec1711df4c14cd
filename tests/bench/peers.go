package main

import (
	"context"
	_ "embed"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"
)

//go:embed design.py
var queueScript string

// contestants lists those of the throughput table, ours first.
func contestants() []Contestant {
	return append(logbraidContestants(),
		Contestant{Name: "zerolog-append", About: "four processes appending to one file, zerolog, a write(2) per record", Run: runAppend()},
		perRecord,
		Contestant{Name: "python-queue", About: "Python workers: multiprocessing.Queue, QueueHandler, QueueListener, FileHandler", LoadDivisor: 10, Prepare: need("python3"), Run: python},
		Contestant{Name: "rsyslog-tuned", About: "rsyslog, imptcp, large batches and buffers", Prepare: need("rsyslogd"), Run: runRsyslog()},
		Contestant{Name: "syslog-ng-tuned", About: "syslog-ng, TCP, unparsed, large windows and batches", Prepare: need("syslog-ng"), Run: syslogNG},
	)
}

// runAppend has all workers append to one file. env are further settings of the workers.
func runAppend(env ...string) func(context.Context, *Round) (string, error) {
	return func(_ context.Context, r *Round) (string, error) {
		file := filepath.Join(r.Dir, "app.jsonl")
		return file, r.RunWorkers("append", func(int) []string { return append([]string{"BENCH_FILE=" + file}, env...) })
	}
}

// need leaves a contestant out where its program is not installed.
func need(program string) func(context.Context, *Bench) error {
	return func(context.Context, *Bench) error {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%w: %w", errSkip, err)
		}
		return nil
	}
}

// python runs the design that logbraid replaces. The script plays master and workers, and prints ready and done as they do.
func python(_ context.Context, r *Round) (string, error) {
	script := filepath.Join(r.Dir, "design.py")
	if err := os.WriteFile(script, []byte(queueScript), 0o600); err != nil {
		return "", err
	}
	file := filepath.Join(r.Dir, "app.log")
	p, err := r.Start(exec.Command("python3", script, file, fmt.Sprint(r.Load.Workers), fmt.Sprint(r.Load.Records)))
	if err != nil {
		return "", err
	}
	return file, r.TimeWorkers([]*process{p})
}

// Without asyncWriting rsyslog needs less CPU, and its last records do not wait for a flushInterval.
const rsyslogConfig = `
main_queue(queue.type="LinkedList" queue.size="500000" queue.dequeuebatchsize="4096" queue.workerthreads="1")
module(load="imptcp")
template(name="raw" type="string" string="%%msg:::drop-last-lf%%\n")
ruleset(name="bench" queue.type="LinkedList" queue.size="2000000" queue.dequeuebatchsize="8192") {
  action(type="omfile" file="%[2]s" template="raw" ioBufferSize="256k" flushOnTXEnd="on")
}
input(type="imptcp" address="127.0.0.1" port="%[1]d" ruleset="bench")
`

// runRsyslog has all workers send to rsyslog. env are further settings of the workers.
func runRsyslog(env ...string) func(context.Context, *Round) (string, error) {
	return func(_ context.Context, r *Round) (string, error) { return rsyslog(r, env) }
}

// rsyslog runs one rsyslogd in the foreground, on loopback, with everything it writes inside the round's directory.
func rsyslog(r *Round, env []string) (string, error) {
	port, err := freePort()
	if err != nil {
		return "", err
	}
	file, conf := filepath.Join(r.Dir, "app.log"), filepath.Join(r.Dir, "rsyslog.conf")
	text := fmt.Sprintf("global(workDirectory=%q maxMessageSize=\"64k\")\n", r.Dir) + fmt.Sprintf(rsyslogConfig, port, file)
	if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
		return "", err
	}
	return r.syslogServer(exec.Command("rsyslogd", "-n", "-f", conf, "-i", filepath.Join(r.Dir, "pid")), port, file, env...)
}

const syslogNGConfig = `@version: 3.38
options { use-dns(no); dns-cache(no); keep-hostname(yes); stats-freq(0); };
log {
  source { network(ip("127.0.0.1") port(%d) flags(no-parse) max-connections(10) log-fetch-limit(1000) log-iw-size(100000)); };
  destination { file("%s" template("$MSG\n") flush-lines(1000)); };
  flags(flow-control);
};
`

func syslogNG(_ context.Context, r *Round) (string, error) {
	port, err := freePort()
	if err != nil {
		return "", err
	}
	in := func(name string) string { return filepath.Join(r.Dir, name) }
	if err := os.WriteFile(in("conf"), fmt.Appendf(nil, syslogNGConfig, port, in("app.log")), 0o600); err != nil {
		return "", err
	}
	return r.syslogServer(exec.Command("syslog-ng", "-F", "--no-caps", "-f", in("conf"), "-p", in("pid"), "-R", in("persist"), "-c", in("control")), port, in("app.log"))
}

// syslogServer starts a server, has the workers send to its port, and waits until its file has all records.
func (r *Round) syslogServer(server *exec.Cmd, port int, file string, env ...string) (string, error) {
	p, err := r.Start(server)
	if err != nil {
		return "", err
	}
	if err := r.awaitPort(port); err != nil {
		return "", fmt.Errorf("%w: %s", err, p.stderr.String())
	}
	env = append([]string{fmt.Sprintf("BENCH_PORT=%d", port)}, env...)
	if err := r.RunWorkers("syslog", func(int) []string { return env }); err != nil {
		return "", err
	}
	if err := r.AwaitLines(file); err != nil {
		return "", err
	}
	return file, r.Stop(p)
}

func freePort() (int, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port, nil
}

// awaitPort waits until something listens there.
func (r *Round) awaitPort(port int) error {
	deadline := time.NewTimer(20 * time.Second)
	defer deadline.Stop()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		conn, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err == nil {
			return conn.Close()
		}
		select {
		case <-tick.C:
		case <-deadline.C:
			return fmt.Errorf("nothing listens on port %d: %w", port, err)
		case <-r.ctx.Done():
			return r.ctx.Err()
		}
	}
}
