package reader

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// jobLetter returns the first letter of a line's job, or "-".
func jobLetter(line []byte) string {
	if job := jsonline.Lookup(line, wire.JobField); job != nil {
		return string(job[1])
	}
	return "-"
}

func TestJobField(t *testing.T) {
	l, remote := newJobLog(t), wire.NewRunID()
	l.log(remote, "far", "working", "")
	l.lead(jobA)
	l.log(remote, "far", "working", `,"trial":7`)
	l.join(jobB)
	l.work(jobB)
	l.lead(jobC)
	l.log(inJob(jobA), "w1", "late", `,"trial":7`)
	l.log(remote, "far", "working", `,"trial":7`)
	log := open(t, l.dir())
	for want, spec := range map[string]filter.Spec{
		"eAABCAC": {},
		"AAA":     {Where: []string{"logbraid_job=" + jobA}},
		"AABA":    {Filters: []string{"logbraid_job=" + jobB + " or logbraid_job=" + jobA}},
		"eBCC":    {Filters: []string{"logbraid_job!=" + jobA}},
		"BA":      {Filters: []string{"logbraid_job=B* or late"}},
		"C":       {Filters: []string{"logbraid_job=C* and twice=14"}, Compute: []string{"twice=trial*2"}},
		"AA":      {Grep: []string{"late"}, Related: []string{"trial", wire.JobField}},
	} {
		f, err := spec.Parse(noon)
		testutil.Must(l.t, err)
		for want, f := range map[string]filter.Filter{want: f.WithOutputFields(wire.JobField), strings.Repeat("-", len(want)): f} {
			read, paged := "", ""
			testutil.Must(l.t, log.Read(t.Context(), Request{Selection: Selection{Filter: f}}, func(f Result) error {
				read += jobLetter(f.Line) + f.Notice
				return nil
			}))
			page, err := log.Page(t.Context(), Request{Selection: Selection{Filter: f}}, PageRequest{Limit: 9})
			testutil.Must(l.t, err)
			for _, r := range page.Records {
				paged += jobLetter(r.Line)
			}
			if read != want || paged != want {
				t.Errorf("%+v: read %s, paged %s; want %s", spec, read, paged, want)
			}
		}
	}
}

func TestJobFieldOfAppendedAndExternalRecords(t *testing.T) {
	l, remote := newJobLog(t), wire.NewRunID()
	l.lead(jobA)
	l.log(remote, "far", "working", "")
	got, req := "", Request{Selection: Selection{Filter: filter.Filter{}.WithOutputFields(wire.JobField)}}
	show := func(f Result) error {
		got += jobLetter(f.Line) + f.Notice
		return nil
	}
	err := open(t, l.dir()).Follow(t.Context(), req, show, func() error {
		if len(got) > 2 {
			return source.ErrStop
		}
		l.log(remote, "far", "working", "")
		l.lead(jobB)
		l.log(remote, "far", "working", "")
		return nil
	})
	if got != "AAABB" || !errors.Is(err, source.ErrStop) {
		t.Errorf("followed %s, %v", got, err)
	}

	other := filepath.Join(t.TempDir(), "other.log")
	testutil.WriteFile(l.t, other, "2026-11-21T12:00:00Z INFO some text\n")
	got, req.Unordered = "", true
	testutil.Must(l.t, open(t, other, l.dir()).Read(t.Context(), req, show))
	if got != "-AAABB" {
		t.Errorf("beside another program's log: %s", got)
	}
}

func TestFilterOnJobNumberSuggestsJobFlag(t *testing.T) {
	l := newJobLog(t)
	l.lead(jobA)
	f, err := filter.Spec{Filters: []string{"logbraid_job=1"}}.Parse(noon)
	testutil.Must(l.t, err)
	if notes := wantRead(t, open(t, l.dir()), Request{Selection: Selection{Filter: f}}, notice); !strings.Contains(notes, "--job 1 selects") {
		t.Error(notes)
	}
}
