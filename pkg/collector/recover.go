package collector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// Recover repairs a log directory as [Start] does, without connecting or receiving records. It rolls back an interrupted
// commit, rebuilds a lost journal, and commits the findings accepted with "logbraid verify --accept". Its own records go to the
// directory's JSON files. Like Start, it fails if a collector is using the directory. It returns [ErrNoLog] if logbraid has not
// written those files.
func Recover(ctx context.Context, dir string) error {
	p, err := Config{Dir: dir}.resolve()
	if err != nil {
		return err
	}
	if err := p.useExistingJSONFiles(); err != nil {
		return err
	}
	w, err := newWriter(ctx, p)
	if err != nil {
		return err
	}
	if part, found, err := layout.LoadPart(p.dir); found && err == nil { // only a start has the settings to replace a damaged one
		w.part.current.Store(&part)
	}
	// Damage to the active files is detected by the first write to them.
	w.reporter.queueRecord(record.Info, "log directory recovered")
	w.commitNext()
	if w.retryTimer == nil {
		w.handleDirError(w.dir.Audit())
	}
	if w.retryTimer == nil {
		w.commitNext()
	}
	if w.retryTimer == nil {
		w.acceptAndExpireFindings()
	}
	_, err = w.health.currentStall()
	if err != nil {
		err = fmt.Errorf("write the log: %w", err)
	}
	return errors.Join(err, w.router.close(ctx), w.dir.Close())
}

// useExistingJSONFiles replaces the default handlers by the directory's JSON files that get every record, or else by one with a
// filter. They neither rotate nor expire.
func (rc *resolvedConfig) useExistingJSONFiles() error {
	outputs, found := layout.ReadHandlers(rc.dir)
	if !found {
		main, err := layout.FindOwnLog(rc.dir)
		if err != nil {
			return err
		}
		outputs = []layout.FileHandler{{Path: main.Name, JSON: true}}
	}
	outputs = slices.DeleteFunc(outputs, func(o layout.FileHandler) bool { return !o.JSON || o.Former })
	if len(outputs) == 0 {
		return fmt.Errorf("%w in %s", layout.ErrNoLog, rc.dir)
	}
	chosen := slices.DeleteFunc(slices.Clone(outputs), func(o layout.FileHandler) bool { return o.Filter != "" })
	if len(chosen) == 0 {
		chosen = outputs[:1]
	}
	spec := rc.handlers[0]
	rc.handlers = nil
	for _, o := range chosen {
		spec.Destination = o.Path
		spec.URL = "json://" + o.Path
		rc.handlers = append(rc.handlers, spec)
	}
	return nil
}
