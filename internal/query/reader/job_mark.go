package reader

import (
	"errors"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// A JobMark is the end of a log just before a job starts. It lets the job find its own records, whatever times they carry.
// Request.Job would have to count everything written since, which delays the exit of a large job.
type JobMark struct {
	time    time.Time
	noLog   bool   // the directory had no log
	logName string // "" if the log was unreadable
	end     Cursor // zero if the log was empty
	rotated bool   // the cursor's file was complete, and only its HeadHash is set
}

// MarkJob marks the end of the committed records in a directory. Call it before the job's master starts.
func MarkJob(dir string) JobMark {
	m := JobMark{time: time.Now()}
	log, err := layout.FindMainLog(dir)
	if err != nil {
		m.noLog = errors.Is(err, ErrNoLog)
		return m
	}
	if info, err := os.Stat(log.Path); err == nil && !info.Mode().IsRegular() { // opening a named pipe would block
		return m
	}
	all, done, err := openFiles(log.Path)
	if err != nil {
		return m // reading the job reports the error
	}
	defer done()
	m.logName = log.Name
	source := Source{Log: log, Dir: dir}
	for _, p := range slices.Backward(all) {
		m.rotated = p.ActiveHandle == nil
		if m.rotated {
			m.end = Cursor{HeadHash: p.readHeadHash()}
		} else if end := min(p.size(), source.committedOffset(p)); end > 0 {
			m.end = cursorAfter(p.readHeadHash(), end, readBytesBefore(p.ActiveHandle, end))
		}
		if m.end.HeadHash != 0 {
			break
		}
	}
	return m
}

// Request selects the records of the job that started after the mark, for Read on its directory. joined means that the job has
// used another job's collector.
func (m JobMark) Request(id string, joined bool) Request {
	return Request{marked: &markedJob{mark: m, id: id, joined: joined}}
}

// find returns the mark's position. If that is unknown, as after a power cut, it returns an earlier one and false.
func (m JobMark) find(s Source, all []logFile) (at position, exact bool) {
	if m.end.HeadHash == 0 {
		return position{}, m.noLog || m.logName == s.Name
	}
	for i, p := range slices.Backward(all) {
		if p.readHeadHash() != m.end.HeadHash {
			continue
		}
		_, compressed := p.stat()
		atEnd := m.rotated || compressed && m.endsFile(s)
		switch {
		case atEnd && i+1 < len(all):
			return position{file: i + 1}, true
		case compressed: // checking the offset would decompress the file twice
			return position{file: i}, false
		}
		at, _ = m.end.find(all[:i+1])
		return at, at.offset > 0
	}
	return position{}, false
}

// endsFile reports whether the time index shows that the marked file was rotated without another record.
func (m JobMark) endsFile(s Source) bool {
	earlier := timeindex.LoadSkippable(s.Dir, s.Name, timeindex.PeriodOf(m.time, time.Time{}), 0)
	return slices.ContainsFunc(earlier[m.end.HeadHash], func(z timeindex.Zone) bool { return z.EndsFile && z.To == m.end.Offset })
}

type markedJob struct {
	mark   JobMark
	id     string
	joined bool
}

// scope is findJob for a marked job.
func (j markedJob) scope(s Source, all []logFile) jobScope {
	scope := jobScope{span: fullSpan(all), id: j.id}
	from, exact := j.mark.find(s, all)
	scope.advance(from)
	switch {
	case j.joined:
	case exact:
		scope.leaderPeriods = [][2]string{{}}
	default: // the span has earlier records, and only the time can rule out those whose run IDs name no job
		scope.leaderPeriods = [][2]string{{timeindex.PeriodOf(j.mark.time, time.Time{}).Since}}
	}
	return scope
}
