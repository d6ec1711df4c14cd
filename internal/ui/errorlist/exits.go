package errorlist

import (
	"context"
	"errors"
	"fmt"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// unknownExitsMessage returns what replaces "nothing went wrong" if a worker has exited with a status that neither it
// nor a parent could log, or "".
// That happens when a worker without a parent calls logrus.Exit.
func (l *lister) unknownExitsMessage(ctx context.Context) (string, error) {
	var req reader.Request
	req.Filter.Loggers = []string{wire.OwnLogger}
	count := 0
	err := l.log.Read(ctx, req, func(f reader.Result) error {
		if f.Notice == "" && isUnknownExit(f.Line) {
			count++
		}
		return nil
	})
	switch {
	case errors.Is(err, reader.ErrNoLog): // --follow waits for it
		return "", nil
	case err != nil || count == 0:
		return "", err
	case count == 1:
		return "no warnings or errors; the exit status of 1 worker is not in the log", nil
	}
	return fmt.Sprintf("no warnings or errors; the exit status of %d workers is not in the log", count), nil
}

func isUnknownExit(line []byte) bool {
	r, err := record.Parse(line)
	if err != nil || r.Msg != wire.MsgProgramExited {
		return false
	}
	_, known := r.Get("exit_status")
	_, watched := r.Get(wire.WatchedExitKey)
	return !known && !watched
}
