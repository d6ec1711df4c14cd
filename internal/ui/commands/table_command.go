package commands

import (
	"fmt"
	"io"
	"sync/atomic"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/table"
)

// A tableFlags holds the flags of the commands that print a table: query, fields, jobs and tasks.
type tableFlags struct {
	selection
	json, csv bool
	files     []string // from the arguments; they replace --dir
}

func (q *tableFlags) addTableFlags(fs *pflag.FlagSet) {
	q.addFormatFlags(fs)
	addDirsFlag(fs)
}

func (q *tableFlags) addFormatFlags(fs *pflag.FlagSet) {
	fs.BoolVar(&q.json, "json", false, "write JSON instead of a table")
	fs.BoolVar(&q.csv, "csv", false, "write CSV with a header instead of a table")
}

func (q *tableFlags) checkFormat(problems *problem.List) {
	if q.json && q.csv {
		problems.Add("--csv", "", "cannot be combined with --json", "")
	}
}

// open validates the flags and opens the log. The problems in otherErr are reported together with those of the flags.
func (q *tableFlags) open(c *cobra.Command, otherErr error) (*reader.Log, reader.Request, error) {
	dirs, loaded := loadDirs(c.Flags())
	var problems problem.List
	req := q.request(&problems)
	q.checkFormat(&problems)
	if err := loaded.Check(otherErr, problems.Err()); err != nil {
		return nil, req, err
	}
	printNotes(c.ErrOrStderr(), q.overrideNotes...)
	if len(q.files) > 0 {
		dirs = q.files
	}
	log, err := openLog(dirs, c.ErrOrStderr())
	return log, req, err
}

func (q *tableFlags) write(w io.Writer, t *table.Table) error {
	switch {
	case q.json:
		return t.WriteJSON(w)
	case q.csv:
		return t.WriteCSV(w)
	}
	return t.WriteText(w)
}

// showProgress shows the progress of a long scan on a terminal, until stop is called.
func showProgress(stderr io.Writer, req *reader.Request) (stop func()) {
	var done, total atomic.Int64
	req.Progress = func(d, t int64) { done.Store(d); total.Store(t) }
	return cli.NewStatusWriter(stderr).ShowProgress(func() string {
		return fmt.Sprintf("reading the log: %d%% of %d MB", 100*done.Load()/max(1, total.Load()), total.Load()/1e6)
	})
}
