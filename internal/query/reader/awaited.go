package reader

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/query/source/directory"
	"github.com/logbraid/logbraid/internal/query/source/external"
)

// An awaitedFile was missing or empty when the log was opened. It counts as a logbraid log until a follower finds another
// program's text in it. The name cannot decide that: a JSON handler may write orders.log, and another program app.jsonl.
type awaitedFile struct{ directory.Source }

var errExternal = errors.New("the file is another program's")

// Read implements [source.Source].
func (f awaitedFile) Read(ctx context.Context, req Request, out source.Sink) error {
	if out.Wait == nil {
		return f.Source.Read(ctx, req, out)
	}
	err := f.followUntilExternal(ctx, req, out)
	if !errors.Is(err, errExternal) {
		return err
	}
	req.Last = 0 // all records are new
	return external.NewFile(f.Info).Read(ctx, req, out)
}

// followUntilExternal follows the file as a logbraid log. It returns errExternal before it would show anything of another program's.
func (f awaitedFile) followUntilExternal(ctx context.Context, req Request, out source.Sink) error {
	ours := false
	check := func() error {
		if ours {
			return nil
		}
		info, _ := directory.Locate(f.Path) // a collector may have listed its handlers meanwhile; the read reports an error
		is, certain := isExternal(info)
		if is && certain {
			return errExternal
		}
		ours = certain
		return nil
	}
	checked := out
	checked.Show = func(found Result) error {
		if err := check(); err != nil {
			return err
		}
		return out.Show(found)
	}
	checked.Wait = func(d time.Duration) error {
		if err := out.Wait(d); err != nil {
			return err
		}
		return check()
	}
	if err := check(); err != nil {
		return err
	}
	return f.Source.Read(ctx, req, checked)
}
