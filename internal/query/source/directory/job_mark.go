package directory

import (
	"errors"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// MarkJob marks the end of the committed records in a directory. Call it before the job's master starts.
func MarkJob(dir string) source.JobMark {
	m := source.JobMark{Time: time.Now()}
	log, err := layout.FindMainLog(dir)
	if err != nil {
		m.NoLog = errors.Is(err, source.ErrNoLog)
		return m
	}
	if info, err := os.Stat(log.Path); err == nil && !info.Mode().IsRegular() { // opening a named pipe would block
		return m
	}
	all, done, err := logfile.List(log.Path)
	if err != nil {
		return m // reading the job reports the error
	}
	defer done()
	m.LogName = log.Name
	s := Source{Log: log, Dir: dir}
	for _, p := range slices.Backward(all) {
		m.Rotated = p.ActiveHandle == nil
		if m.Rotated {
			m.End = source.Cursor{HeadHash: p.Head()}
		} else if end := min(p.Size(), s.committedOffset(p)); end > 0 {
			m.End = cursorAfter(p.Head(), end, logfile.ReadBytesBefore(p.ActiveHandle, end))
		}
		if m.End.HeadHash != 0 {
			break
		}
	}
	return m
}

// findMark returns the mark's position. If that is unknown, as after a power cut, it returns an earlier one and false.
func (s Source) findMark(m source.JobMark, all []logfile.File) (at position, exact bool) {
	if m.End.HeadHash == 0 {
		return position{}, m.NoLog || m.LogName == s.Name
	}
	for i, p := range slices.Backward(all) {
		if p.Head() != m.End.HeadHash {
			continue
		}
		_, compressed := p.Stat()
		atEnd := m.Rotated || compressed && s.endsFile(m)
		switch {
		case atEnd && i+1 < len(all):
			return position{file: i + 1}, true
		case compressed: // checking the offset would decompress the file twice
			return position{file: i}, false
		}
		at, _ = findCursor(m.End, all[:i+1])
		return at, at.offset > 0
	}
	return position{}, false
}

// endsFile reports whether the time index shows that the marked file was rotated without another record.
func (s Source) endsFile(m source.JobMark) bool {
	earlier := timeindex.LoadSkippable(s.Dir, s.Name, timeindex.PeriodOf(m.Time, time.Time{}), 0)
	return slices.ContainsFunc(earlier[m.End.HeadHash], func(z timeindex.Zone) bool { return z.EndsFile && z.To == m.End.Offset })
}

// markedScope is findJob for a marked job.
func (s Source) markedScope(j source.MarkedJob, all []logfile.File) jobScope {
	scope := jobScope{span: fullSpan(all), id: j.ID}
	from, exact := s.findMark(j.Mark, all)
	scope.advance(from)
	switch {
	case j.Joined:
	case exact:
		scope.leaderPeriods = [][2]string{{}}
	default: // the span has earlier records, and only the time can rule out those whose run IDs name no job
		scope.leaderPeriods = [][2]string{{timeindex.PeriodOf(j.Mark.Time, time.Time{}).Since}}
	}
	return scope
}
