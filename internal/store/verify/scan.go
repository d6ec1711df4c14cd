package verify

import (
	"context"
	"errors"
	"strings"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A Scan is what the files on one machine contribute to a report: ranges of seqs, counts and findings, but no record. Verdicts
// cannot simply be added, because one log's seqs fill another's gaps. Other versions read its JSON.
type Scan struct {
	Dirs          []scannedDir  `json:"dirs"`
	Files         []scannedFile `json:"files"`
	Runs          ScannedRuns   `json:"runs,omitzero"` // send and clear them before encoding the rest
	TornLines     []TornLine    `json:"torn_lines,omitempty"`
	OtherLines    uint64        `json:"other_lines,omitempty"`
	TextLines     uint64        `json:"text_lines,omitempty"`
	Shrunk        bool          `json:"shrunk,omitempty"`
	SomeFilesOnly bool          `json:"some_files_only,omitempty"`

	// Label marks a text with the machine that it comes from. The receiver must set it.
	Label func(text string) string `json:"-"`
}

// A scannedDir is a directory after the checks that need its files.
type scannedDir struct {
	Path             string            `json:"path"`
	Part             verdict.Part      `json:"part"`
	Whole            bool              `json:"whole,omitempty"`
	HasJournal       bool              `json:"has_journal,omitempty"`
	HandlersKnown    bool              `json:"handlers_known,omitempty"`
	CollectorRunning bool              `json:"running,omitempty"`
	JournalStarted   bool              `json:"journal_started,omitempty"`
	StartedAt        int64             `json:"started_at,omitempty"`
	LogIsJSON        []bool            `json:"log_is_json"`
	Coverage         coverage          `json:"coverage,omitempty"`
	LacksLineCounts  bool              `json:"lacks_line_counts,omitempty"`
	Damaged          bool              `json:"damaged,omitempty"`
	Findings         []verdict.Finding `json:"findings,omitempty"`
	Notes            []string          `json:"notes,omitempty"`
	OrphanRuns       []string          `json:"orphan_runs,omitempty"`
	Removed          uint64            `json:"removed,omitempty"`
	Unaccepted       uint64            `json:"unaccepted,omitempty"` // of Removed

	Runs            map[string]journal.Run `json:"runs"`
	PackedRuns      journal.PackedRuns     `json:"packed,omitempty"`
	History         verdict.History        `json:"history"`
	RolledBackSeqs  map[string]uint64      `json:"rolled_back,omitempty"`
	SplitAcrossLogs bool                   `json:"split,omitempty"`
	Rebuilt         bool                   `json:"rebuilt,omitempty"`
}

type scannedFile struct {
	FileReport
	HeadHash uint32 `json:"head"`
	Log      string `json:"log"`
}

// ScanPaths reads what Check would, for a caller on another machine, which passes the result in Options.Scans.
func ScanPaths(ctx context.Context, paths []string, o Options) (Scan, error) {
	v := newVerifier(o)
	dirs, err := v.readAll(ctx, paths)
	if err != nil {
		return Scan{}, err
	}
	v.checkDirs(ctx, dirs)
	s := Scan{
		Runs:          ScannedRuns{table: v.runs},
		TornLines:     v.report.TornLines,
		OtherLines:    v.report.OtherLines,
		TextLines:     v.report.TextLines,
		Shrunk:        v.shrunk,
		SomeFilesOnly: v.someFilesOnly,
	}
	for _, d := range dirs {
		s.Dirs = append(s.Dirs, d.scanned())
	}
	for i, f := range v.report.Files {
		s.Files = append(s.Files, scannedFile{FileReport: f, HeadHash: f.headHash, Log: v.sources[i].logPath})
	}
	return s, ctx.Err()
}

func (d *directory) scanned() scannedDir {
	s := scannedDir{
		Path:             d.path,
		Part:             d.part,
		Whole:            d.checkAllLogs,
		HasJournal:       d.hasJournal,
		HandlersKnown:    d.handlersKnown,
		CollectorRunning: d.collectorRunning,
		JournalStarted:   d.journalStarted,
		StartedAt:        d.startedAt,
		Coverage:         d.coverage,
		LacksLineCounts:  d.lacksLineCounts,
		Damaged:          d.damaged,
		Findings:         d.findings,
		Notes:            d.notes,
		OrphanRuns:       d.orphanRuns,
		Removed:          d.removed.all,
		Unaccepted:       d.removed.unaccepted,
		Runs:             d.state.Runs,
		PackedRuns:       d.state.PackedRuns,
		History:          d.state.VerdictHistory,
		RolledBackSeqs:   d.state.RolledBackSeqs,
		SplitAcrossLogs:  d.state.SplitAcrossLogs,
		Rebuilt:          d.state.Rebuilt,
	}
	for _, l := range d.logs {
		s.LogIsJSON = append(s.LogIsJSON, l.Handler.JSON)
	}
	return s
}

// addScan adds a scan as if its files had been read here, and returns its directories. It consumes the scan.
func (v *verifier) addScan(s Scan) (dirs []*directory, err error) {
	switch runs := s.Runs.table; {
	case s.Runs.lastFile != nil && *s.Runs.lastFile >= uint(len(s.Files)):
		return nil, errors.New(s.Label("the scan refers to a file that it does not list"))
	case runs == nil:
	case len(v.sources) == 0 && v.runs.names.len() == 0:
		v.runs = runs
	default:
		for n := range runs.names.len() {
			v.runs.merge(runs.state(n), len(v.sources))
		}
	}
	for _, f := range s.Files {
		f.Name = s.Label(f.Name)
		f.headHash = f.HeadHash
		v.report.Files = append(v.report.Files, f.FileReport)
		v.sources = append(v.sources, source{logPath: s.Label(f.Log)})
	}
	for _, line := range s.TornLines[:min(len(s.TornLines), maxTornListed-len(v.report.TornLines))] {
		line.File = s.Label(line.File)
		v.report.TornLines = append(v.report.TornLines, line)
	}
	v.report.OtherLines += s.OtherLines
	v.report.TextLines += s.TextLines
	v.shrunk = v.shrunk || s.Shrunk
	v.someFilesOnly = v.someFilesOnly || s.SomeFilesOnly
	for _, d := range s.Dirs {
		dirs = append(dirs, d.directory(s.Label))
	}
	return dirs, nil
}

func (s scannedDir) directory(label func(string) string) *directory {
	d := &directory{
		path:             label(s.Path),
		part:             s.Part,
		checkAllLogs:     s.Whole,
		hasJournal:       s.HasJournal,
		handlersKnown:    s.HandlersKnown,
		collectorRunning: s.CollectorRunning,
		journalStarted:   s.JournalStarted,
		startedAt:        s.StartedAt,
		coverage:         s.Coverage,
		lacksLineCounts:  s.LacksLineCounts,
		damaged:          s.Damaged,
		orphanRuns:       s.OrphanRuns,
		removed:          missingCount{s.Removed, s.Unaccepted},
		fromScan:         true,
		state: &journal.State{
			Runs:            s.Runs,
			PackedRuns:      s.PackedRuns,
			VerdictHistory:  s.History,
			RolledBackSeqs:  s.RolledBackSeqs,
			SplitAcrossLogs: s.SplitAcrossLogs,
			Rebuilt:         s.Rebuilt,
		},
	}
	labelPath := func(text string) string {
		if strings.Contains(text, s.Path) {
			return label(text)
		}
		return text
	}
	for _, f := range s.Findings {
		f.Detail = labelPath(f.Detail)
		d.findings = append(d.findings, f)
	}
	for _, note := range s.Notes {
		d.notes = append(d.notes, labelPath(note))
	}
	for _, isJSON := range s.LogIsJSON {
		d.logs = append(d.logs, &log{Handler: layout.FileHandler{JSON: isJSON}})
	}
	return d
}
