package overview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

// AnswerTime is how long workers have to say that they log at other levels now.
const AnswerTime = 2 * time.Second

// ChangeLevels calls send, which tells the workers of a change, and returns their answers. These are records in the log of dir.
// A reset has no answers.
func ChangeLevels(ctx context.Context, dir string, change collector.LevelChange, send func(collector.LevelChange) error) (answers []record.Record, err error) {
	if change.Levels == "reset" {
		return nil, send(change)
	}
	path, err := reader.Find(dir)
	if err != nil {
		return nil, cmp.Or(send(change), fmt.Errorf("the workers were told, but their answers cannot be read: %w", err))
	}
	change.ID = cmp.Or(change.ID, wire.NewRun())
	q := reader.Query{Last: -1, Filter: record.Filter{Loggers: []string{wire.OwnLogger}}, Fields: map[string]string{"change": change.ID, "msg": "level changed"}}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	sent := false
	err = reader.Follow(reading, path, q, func(f reader.Found) error {
		if r, err := record.Parse(append([]byte(nil), f.Line...)); err == nil {
			answers = append(answers, r)
		}
		return nil
	}, func() error { // the reader has found the end of the log, so it sees each answer
		if sent {
			return nil
		}
		sent = true
		defer time.AfterFunc(AnswerTime, stop)
		return send(change)
	})
	if errors.Is(err, context.Canceled) {
		err = ctx.Err()
	}
	return answers, err
}
