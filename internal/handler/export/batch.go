package export

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	maxBatch = 2 << 20  // bytes of lines in a request
	minBatch = 32 << 10 // a 413 lowers the limit no further; it still splits the request

	maxDoubted = 64 // refusals in a row before a canary checks the receiver

	// A 500 is usually the receiver's own trouble. It is blamed on the content only after so many in a row, and on one record
	// only after it has failed between so many accepted canaries.
	errorsBeforeSplit = 3
	errorRounds       = 5
)

// A batch is what was read and is not settled yet.
//
// A status does not say whether a record is bad or the receiver refuses everything: nginx answers 400 to plain HTTP on a TLS
// port. So a record is given up only if it is refused alone, between two requests that were accepted (I12). Where the log has
// no such request to offer, a canary stands in.
type batch struct {
	buffer  []byte
	lines   [][]byte
	doubted int    // leading lines that were refused alone since the last accepted request
	why     string // of the last of them
	refused bool   // lines was refused as a whole, and is not sent as a whole again
	errors  int    // answers of 500 in a row
}

func badContent(err error) bool {
	status := answerOf(err).Status
	return status == http.StatusBadRequest || status == http.StatusUnprocessableEntity
}

func tooLarge(err error) bool    { return answerOf(err).Status == http.StatusRequestEntityTooLarge }
func serverError(err error) bool { return answerOf(err).Status == http.StatusInternalServerError }

// deliver settles the batch from its front. After an error the rest is still in it.
func (e *Exporter) deliver(ctx context.Context) error {
	b := &e.batch
	b.doubted = 0
	if !b.refused {
		err := e.send(ctx, b.lines)
		if b.errors++; !serverError(err) {
			b.errors = 0
		}
		if b.refused = errors.Is(err, errRefusesAll); b.refused {
			return err
		}
		if tooLarge(err) && len(b.lines) > 1 {
			return e.isolate(ctx)
		}
		if b.refused = badContent(err) || tooLarge(err) || b.errors >= errorsBeforeSplit; !b.refused {
			return err
		}
	}
	if err := e.canary(ctx); err != nil {
		return err
	}
	return e.isolate(ctx)
}

// isolate sends the batch in pieces, which halve after a refusal and double after a success.
func (e *Exporter) isolate(ctx context.Context) error {
	b := &e.batch
	for n := len(b.lines) / 2; len(b.lines) > 0; {
		rest := b.lines[b.doubted:]
		if len(rest) == 0 || b.doubted == maxDoubted {
			if err := e.canary(ctx); err != nil {
				return err
			}
			continue
		}
		n = max(1, min(n, len(rest)))
		err := e.send(ctx, rest[:n])
		if n == 1 && serverError(err) && !errors.Is(err, errRefusesAll) {
			err = e.confirm(ctx, rest[:1])
		}
		switch {
		case err == nil:
			n *= 2
		case errors.Is(err, errRefusesAll), !badContent(err) && !tooLarge(err) && !serverError(err):
			return err
		case n > 1:
			n /= 2
		default:
			b.doubted, b.why = b.doubted+1, err.Error()
		}
	}
	return nil
}

// confirm repeats a record that got a 500. It tries twice per canary, since a load balancer may alternate between a good
// server and a bad one.
func (e *Exporter) confirm(ctx context.Context, line [][]byte) (err error) {
	for range errorRounds {
		if err := e.canary(ctx); err != nil {
			return err
		}
		for range 2 {
			if err = e.send(ctx, line); !serverError(err) {
				return err
			}
		}
	}
	return err
}

// send sends the lines that follow the doubted ones.
func (e *Exporter) send(ctx context.Context, lines [][]byte) error {
	r, err := e.request(ctx, lines)
	if tooLarge(err) && len(lines) > 1 {
		e.shrink(lines)
	}
	if err == nil && r.Rejected >= len(lines) { // a "partial success" may be how the receiver refuses everything
		err = e.canary(ctx)
	}
	if err != nil {
		return err
	}
	e.settle(e.batch.doubted, e.batch.doubted, e.batch.why)
	e.settle(len(lines), max(0, min(r.Rejected, len(lines))), r.Message)
	if r.Rejected == 0 && r.Message != "" && time.Since(e.warned) >= reportEvery {
		e.warned = time.Now()
		e.Diagnostics.Warn(e.Name+" receiver accepted the records with a warning", "to", e.To, "warning", r.Message)
	}
	return nil
}

// shrink makes later batches smaller than one that did not get through.
func (e *Exporter) shrink(lines [][]byte) {
	size := 0
	for _, line := range lines {
		size += len(line)
	}
	e.limit = max(minBatch, min(e.limit, size/2))
}

// unanswered follows a batch that got no answer. If that repeats while an empty request gets one, the batch is too large: for a
// slow link, or for a server that hangs up instead of sending 413.
func (e *Exporter) unanswered(ctx context.Context) {
	if e.silences++; e.silences%errorsBeforeSplit == 0 && len(e.batch.buffer) > minBatch {
		if _, err := e.Sink.Send(ctx, nil); !unreachable(err) {
			e.shrink(e.batch.lines)
		}
	}
}

var errRefusesAll = errors.New("a plain test record fails too, so nothing is skipped")

// canary sends a record that any working receiver takes. It is not one of the log's: an old one would arrive twice, and a later
// one would make Loki refuse what lies before it as too far behind.
func (e *Exporter) canary(ctx context.Context) error {
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Now(), record.Info, wire.OwnLogger, "export test record")
	id := record.Identity{App: wire.OwnLogger, Worker: "export", Run: wire.NewRun()}
	line := wire.AppendEnd(wire.AppendTail(slices.Clone(l.Finish(minBatch)), id), 1)
	r, err := e.request(ctx, [][]byte{line[:len(line)-1]})
	if err == nil && r.Rejected > 0 {
		e.update(func(s *Stats) { s.Errors++ })
		err = Answer{Status: http.StatusOK, Reason: "all records rejected: " + cmp.Or(r.Message, "no reason given")}
	}
	if err != nil {
		return fmt.Errorf("%w (%w)", err, errRefusesAll)
	}
	e.settle(e.batch.doubted, e.batch.doubted, e.batch.why)
	return nil
}

func (e *Exporter) request(ctx context.Context, lines [][]byte) (Result, error) {
	r, err := e.Sink.Send(ctx, lines)
	e.update(func(s *Stats) {
		if s.Bytes += uint64(r.Bytes); err != nil {
			s.Errors++
		}
	})
	return r, err
}

// settle removes n lines from the front of the batch, of which the receiver has refused some.
func (e *Exporter) settle(n, refused int, why string) {
	if n == 0 {
		return
	}
	e.batch = batch{buffer: e.batch.buffer, lines: e.batch.lines[n:]}
	if refused > 0 {
		e.state.Refused, e.state.Why = e.state.Refused+refused, why
	}
	e.accepted, e.probes, e.silences = time.Now(), 0, 0
	e.backoff.Reset()
	e.update(func(s *Stats) { s.Records, s.Refused = s.Records+uint64(n-refused), s.Refused+uint64(refused) })
}
