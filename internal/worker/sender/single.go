package sender

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
)

// SendRun delivers a run that consists of a few records. The collector writes a run's records once, so a caller that keeps
// the run id may repeat the call after a crash.
func (l *Link) SendRun(ctx context.Context, id record.Identity, lines ...*encode.Line) error {
	err := l.sendRun(ctx, id, lines, func(*Sender) {})
	if errors.Is(err, errAborted) {
		return context.Cause(ctx)
	}
	return err
}

func (l *Link) sendRun(ctx context.Context, id record.Identity, lines []*encode.Line, adjust func(*Sender)) error {
	r, err := ring.New(4*maxCrashRecord, id)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	for _, line := range lines {
		if _, err := r.Append(line.Finish(maxCrashRecord), 100); err != nil {
			return err
		}
	}
	s := l.Sender(r)
	s.Rejected, s.OnNoAck = func() {}, func(time.Duration) {}
	adjust(s)
	for sent := true; sent && err == nil; {
		sent, err = s.Send(ctx.Done())
	}
	if err == nil {
		err = s.End(ctx.Done())
	}
	return err
}

// StartCrash begins the record for a file of Go runtime crash output. It reports false if the file is empty.
func StartCrash(line *encode.Line, path string, pid int) (bool, error) {
	text, at, err := readCrash(path)
	if text != "" {
		startCrash(line, text, at, pid)
	}
	return text != "", err
}
