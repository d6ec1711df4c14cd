package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// publishWriter makes a message of each record that a logger writes.
type publishWriter struct {
	publish func(subject string, data []byte) error
	subject string
	err     error
}

func (p *publishWriter) Write(b []byte) (int, error) {
	if err := p.publish(p.subject, b); err != nil && p.err == nil {
		p.err = err
	}
	return len(b), nil
}

func (w worker) perRecord() error {
	nc, err := nats.Connect(os.Getenv("BENCH_NATS"), nats.Timeout(job.NATSTimeout))
	if err != nil {
		return err
	}
	defer nc.Close()
	to := &publishWriter{publish: nc.Publish, subject: "bench.w" + strconv.Itoa(w.Worker)}
	if err := job.Await(); err != nil {
		return err
	}
	w.Each(w.logTo(to))
	if to.err != nil {
		return to.err
	}
	return nc.FlushTimeout(job.NATSTimeout)
}

// perRecordWriter writes what arrives through a buffer, and flushes it when nothing more waits.
func (w worker) perRecordWriter() error {
	workers, _ := strconv.Atoi(os.Getenv("BENCH_WORKERS"))
	f, err := os.OpenFile(os.Getenv("BENCH_FILE"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(f, 256<<10)
	nc, err := nats.Connect(os.Getenv("BENCH_NATS"), nats.Timeout(job.NATSTimeout))
	if err != nil {
		return err
	}
	defer nc.Close()
	done := make(chan error, 1)
	left := workers * w.Records
	take := func(data []byte, last bool) {
		_, err := out.Write(data)
		if last && err == nil {
			err = out.Flush()
		}
		if left--; left == 0 || err != nil {
			select {
			case done <- errors.Join(err, out.Flush()):
			default: // an error has been reported
			}
		}
	}
	sub, err := nc.Subscribe("bench.*", func(m *nats.Msg) {
		waiting, _, err := m.Sub.Pending() // counts the message in hand
		take(m.Data, err != nil || waiting <= 1)
	})
	if err != nil {
		return err
	}
	if err := sub.SetPendingLimits(-1, -1); err != nil {
		return err
	}
	if err := nc.FlushTimeout(job.NATSTimeout); err != nil {
		return err
	}
	fmt.Println("ready")
	if err := <-done; err != nil {
		return err
	}
	return f.Close()
}
