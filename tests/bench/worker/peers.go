package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// logTo makes the worker's library write JSON to out, with one Write for each record, and returns the log call. logrus and
// slog write only the fields of the call, and so less than logbraid, which adds app, worker, run and seq.
func (w worker) logTo(out io.Writer) func(msg string, i int) {
	switch setup, fields := setupFromEnv(); {
	case setup.connect != nil:
		return setup.connect(destination{file: out}, fields)
	case os.Getenv("BENCH_LOGRUS") != "":
		return logrusTo(out)
	case os.Getenv("BENCH_SLOG") != "":
		return slogTo(out)
	}
	l := w.zerologTo(out)
	return func(msg string, i int) { w.log(&l, msg, i) }
}

// append adds to a file that others add to as well.
func (w worker) append() error {
	f, err := os.OpenFile(os.Getenv("BENCH_FILE"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	log := w.logTo(f)
	if err := job.Await(); err != nil {
		return err
	}
	w.Each(log)
	return f.Close()
}

// syslog sends RFC 3164 lines over TCP, newline-framed.
func (w worker) syslog() error {
	conn, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", os.Getenv("BENCH_PORT")))
	if err != nil {
		return err
	}
	out := w.syslogTo(conn)
	log := w.logTo(out)
	if err := job.Await(); err != nil {
		return err
	}
	w.Each(log)
	if err := out.buffer.Flush(); err != nil { // also returns the error of any earlier write
		return err
	}
	return conn.Close()
}

// A syslogWriter puts the syslog header before each record.
type syslogWriter struct {
	buffer     *bufio.Writer
	head       string
	unbuffered bool
}

// syslogTo writes through a large buffer, which is the fastest client that the protocol permits. With BENCH_UNBUFFERED it
// makes a write for each record, as log/syslog does.
func (w worker) syslogTo(conn io.Writer) *syslogWriter {
	return &syslogWriter{
		buffer:     bufio.NewWriterSize(conn, 256<<10),
		head:       fmt.Sprintf("<14>Nov 21 10:00:00 host w%d: ", w.Worker),
		unbuffered: os.Getenv("BENCH_UNBUFFERED") != "",
	}
}

func (s *syslogWriter) Write(record []byte) (int, error) {
	_, _ = s.buffer.WriteString(s.head) // the next write returns the error
	n, err := s.buffer.Write(record)
	if err == nil && s.unbuffered {
		err = s.buffer.Flush()
	}
	return n, err
}
