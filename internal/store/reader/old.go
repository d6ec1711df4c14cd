package reader

import (
	"context"
	"regexp"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// Query is a Request in one flat struct.
type Query struct {
	Since, Until time.Time
	record.Filter
	Where          []filter.Condition
	Run            string
	Fields         map[string]string
	Grep           *regexp.Regexp
	LastJob, Light bool
	Last, Around   int
}

// Find returns the path of a directory's log.
func Find(dir string) (string, error) {
	log, err := layout.Find(dir)
	return log.Path, err
}

// Read is Log.Read for one file.
func Read(ctx context.Context, path string, q Query, show func(Found) error) error {
	return Follow(ctx, path, q, show, nil)
}

// Follow is Log.Follow for one file.
func Follow(ctx context.Context, path string, q Query, show func(Found) error, idle func() error) error {
	req := Request{Filter: filter.Filter{Filter: q.Filter, Since: q.Since, Until: q.Until, Run: q.Run, Grep: q.Grep, Where: q.Where}, Last: q.Last, Around: q.Around, Light: q.Light}
	for key, value := range q.Fields {
		req.Filter.Where = append(req.Filter.Where, filter.Equal(key, value))
	}
	if q.LastJob {
		req.Job = "last"
	}
	log, err := Open(path)
	if err != nil {
		return err
	}
	return log.Follow(ctx, req, show, idle)
}

// Around is Log.Around for one file.
func Around(ctx context.Context, path string, ref Ref, n int, show func(Found) error) error {
	log, err := Open(path)
	if err != nil {
		return err
	}
	return log.Around(ctx, ref, n, show)
}
