package verify

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"iter"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/verdict"
)

// A Report is the result of verifying a log. Its JSON encoding is the output of "verify --json".
type Report struct {
	Verdict verdict.Verdict `json:"verdict"`
	Notes   []string        `json:"notes,omitempty"` // what the verdict does not cover
	Parts   []verdict.Part  `json:"-"`               // of the directories, for layout.PartNote

	OK            bool         `json:"ok"`      // complete, except perhaps for drops that publishers have reported
	Partial       bool         `json:"partial"` // seqs before a run's first line were not counted as missing
	Lines         uint64       `json:"lines"`
	Bytes         int64        `json:"bytes"` // uncompressed
	Records       uint64       `json:"records"`
	OtherLines    uint64       `json:"other"`          // valid lines without a run
	TextLines     uint64       `json:"text,omitempty"` // text lines, which have no run either
	Missing       uint64       `json:"missing"`
	Dropped       uint64       `json:"dropped"`
	Lost          uint64       `json:"lost"`
	Duplicates    uint64       `json:"duplicates"`
	OutOfOrder    uint64       `json:"disorder"`
	Copies        uint64       `json:"copies,omitempty"`
	Torn          uint64       `json:"torn"`
	Files         []FileReport `json:"files"`
	Runs          Rows         `json:"runs"`
	LooksFiltered bool         `json:"part,omitempty"`       // records are missing in many places, which suggests a filter
	TornLines     []TornLine   `json:"torn_lines,omitempty"` // the first 20
}

// A FileReport describes one file. Files are listed in the order in which they were given.
type FileReport struct {
	Name  string `json:"name"`
	Lines uint64 `json:"lines"`
	Bytes int64  `json:"bytes"` // uncompressed
	Torn  uint64 `json:"torn"`

	headHash     uint32 // see layout.HeadHash
	own          ownRange
	catalogLines uint64 // lines to compare with the catalog
}

// A RunReport describes one life of a publisher. Count equals Last-First+1, minus the seqs missing in between, plus
// Duplicates. Unless the log is Partial, the seqs before First also count as missing.
type RunReport struct {
	App        string  `json:"app"`
	Worker     string  `json:"worker"`
	Run        string  `json:"run"`
	First      uint64  `json:"first"` // 0 if the run has no line, as when the collector reports all of it lost
	Last       uint64  `json:"last"`
	Count      uint64  `json:"count"`            // lines
	Missing    uint64  `json:"missing"`          // Dropped + Lost
	Dropped    uint64  `json:"dropped"`          // missing, and reported by a "records dropped" record
	Lost       uint64  `json:"lost"`             // missing, and not reported as dropped
	LostAtEnd  uint64  `json:"lost_at_end"`      // the lost seqs after Last, which only the collector's record or the journal shows
	Duplicates uint64  `json:"duplicates"`       // lines whose seq occurred before
	OutOfOrder uint64  `json:"disorder"`         // lines that follow a higher seq, and files that overlap
	Copies     uint64  `json:"copies,omitempty"` // lines that another log also has; not an error, and not in Count
	Gaps       []Range `json:"gaps,omitempty"`   // the first 8

	// Findings are what counts against the verdict for this run. The counts above include what is accepted or has expired.
	Findings []verdict.Finding `json:"findings,omitempty"`
}

const (
	maxTornListed = 20 // torn lines listed in a report
	maxGapsListed = 8  // gaps listed for each run
)

// OK reports whether nothing is wrong with the run.
func (r RunReport) OK() bool { return r.Lost == 0 && r.Duplicates == 0 && r.OutOfOrder == 0 }

// A Range is the seqs from First to Last, inclusive.
type Range struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
}

// A TornLine is a line that is not a whole record.
type TornLine struct {
	File   string `json:"file"`
	Line   uint64 `json:"line"` // from 1
	Reason string `json:"what"`
}

// OnlyText reports whether there was nothing but text to verify, and nothing is known to be missing.
func (r *Report) OnlyText() bool {
	onlyText := r.TextLines > 0 && r.Records == 0 && r.Torn == 0
	return onlyText && r.Lost == 0 && r.Verdict.State != verdict.Incomplete
}

// sumFiles adds up the files.
func (r *Report) sumFiles() {
	for i, f := range r.Files {
		r.Lines += f.Lines
		r.Bytes += f.Bytes
		r.Torn += f.Torn
		// Clear the fields that the JSON encoding lacks.
		r.Files[i].headHash = 0
		r.Files[i].catalogLines = 0
	}
}

// addRun adds a run to the totals.
func (r *Report) addRun(s *RunReport) {
	r.Records += s.Count
	r.Missing = addSat(r.Missing, s.Missing)
	r.Dropped = addSat(r.Dropped, s.Dropped)
	r.Lost = addSat(r.Lost, s.Lost)
	r.Duplicates += s.Duplicates
	r.OutOfOrder += s.OutOfOrder
	r.Copies += s.Copies
}

// addSat returns a + b, saturating at math.MaxUint64.
func addSat(a, b uint64) uint64 { return a + min(b, math.MaxUint64-a) }

// WriteTable writes the report as text: a row for each run with a finding, the torn lines, and the verdict.
func (r *Report) WriteTable(w io.Writer) error { return r.writeTable(w, r.Runs.withFindings()) }

// WriteFullTable is WriteTable with a line for every run.
func (r *Report) WriteFullTable(w io.Writer) error { return r.writeTable(w, r.Runs.All()) }

// writeRuns writes aligned rows under a header, or nothing if there are none. It passes over the rows twice, because a
// tabwriter would hold them all.
func writeRuns(w io.Writer, runs iter.Seq[RunReport]) error {
	const padding = 2
	header := strings.Fields("APP WORKER RUN FIRST LAST LINES DROPPED LOST TWICE DISORDER GAPS FINDINGS")
	widths := make([]int, len(header))
	var cells []string
	for run := range runs {
		cells = run.appendCells(cells[:0])
		for i, cell := range cells {
			widths[i] = max(widths[i], len(header[i]), utf8.RuneCountInString(cell))
		}
	}
	if cells == nil {
		return nil
	}
	out := bufio.NewWriter(w)
	writeRow := func(cells []string) {
		last := len(cells) - 1
		for i, cell := range cells[:last] {
			out.WriteString(cell)
			out.WriteString(strings.Repeat(" ", widths[i]+padding-utf8.RuneCountInString(cell)))
		}
		out.WriteString(cells[last] + "\n")
	}
	writeRow(header)
	for run := range runs {
		writeRow(run.appendCells(cells[:0]))
	}
	return out.Flush()
}

func (r RunReport) appendCells(cells []string) []string {
	cells = append(cells, quoteName(r.App), quoteName(r.Worker), quoteName(r.Run))
	for _, n := range [...]uint64{r.First, r.Last, r.Count, r.Dropped, r.Lost, r.Duplicates, r.OutOfOrder} {
		cells = append(cells, strconv.FormatUint(n, 10))
	}
	return append(cells, r.formatGaps(), r.formatCauses())
}

func (r *Report) writeTable(w io.Writer, runs iter.Seq[RunReport]) error {
	if err := writeRuns(w, runs); err != nil {
		return err
	}
	for _, l := range r.TornLines {
		fmt.Fprintf(w, "%s:%d: torn: %s\n", quoteName(l.File), l.Line, l.Reason)
	}
	if more := r.Torn - uint64(len(r.TornLines)); more > 0 {
		fmt.Fprintf(w, "and %s\n", english.Count(more, "more torn line", "more torn lines"))
	}
	for _, note := range r.Notes {
		fmt.Fprintln(w, "note:", strings.Trim(strconv.Quote(note), `"`))
	}
	_, err := fmt.Fprintf(w, "%s\n%s\n", r.summary(), r.Verdict)
	return err
}

// quoteName quotes a name from a file if necessary, so that the file cannot send control sequences to the terminal.
func quoteName(s string) string {
	if q := strconv.Quote(s); len(q) != len(s)+2 || s == "" || strings.Contains(s, " ") {
		return q
	}
	return s
}

func (r RunReport) formatCauses() string {
	var causes []string
	for _, f := range r.Findings {
		causes = append(causes, string(f.Cause))
	}
	return cmp.Or(strings.Join(causes, ","), "-")
}

func (r RunReport) formatGaps() string {
	if len(r.Gaps) == 0 {
		return "-"
	}
	var b strings.Builder
	for i, g := range r.Gaps {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(strconv.FormatUint(g.First, 10))
		if g.Last > g.First {
			fmt.Fprintf(&b, "-%d", g.Last)
		}
		if i == 2 && len(r.Gaps) > 3 {
			b.WriteString(",...")
			break
		}
	}
	return b.String()
}

// summary gives no number of runs: the collector and each report of a death have their own, which a reader does not expect.
func (r *Report) summary() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s, %s: ", english.Count(r.Records, "record", "records"), english.Count(r.Lines, "line", "lines"))
	switch {
	case r.Records == 0 && r.Torn+r.Lost == 0 && !r.OK:
		b.WriteString("nothing to verify")
	case r.OK && r.Lost+r.Duplicates+r.OutOfOrder+r.Torn > 0:
		fmt.Fprintf(&b, "%d lost, %d twice, %d out of order, %d torn; all of that is accepted or has expired",
			r.Lost, r.Duplicates, r.OutOfOrder, r.Torn)
	case r.OK && r.LooksFiltered:
		b.WriteString("a part of the log, in order, each once")
	case r.LooksFiltered && r.Lost > 0 && r.Verdict.Count(verdict.FilesMissing) == 0:
		fmt.Fprintf(&b, "only some of the records; %s not here, %d twice, %d out of order, %d torn\n"+
			"Verify the files of a handler without a filter; or use --filtered to ignore the gaps.",
			english.Count(r.Lost, "other is", "others are"), r.Duplicates, r.OutOfOrder, r.Torn)
	case !r.OK && r.Lost == 0 && r.Duplicates+r.OutOfOrder+r.Torn == 0:
		b.WriteString("those that are here are in order, each once")
	case !r.OK:
		fmt.Fprintf(&b, "NOT whole: %d lost, %d twice, %d out of order, %d torn", r.Lost, r.Duplicates, r.OutOfOrder, r.Torn)
	default:
		b.WriteString("whole, in order, each once")
	}
	if r.Dropped > 0 {
		fmt.Fprintf(&b, "; %d dropped (reported by the publisher)", r.Dropped)
	}
	if r.Copies > 0 {
		fmt.Fprintf(&b, "; %s in more than one log", english.Count(r.Copies, "line is", "lines are"))
	}
	if r.OtherLines > 0 {
		fmt.Fprintf(&b, "; %s not logbraid's", english.Count(r.OtherLines, "line is", "lines are"))
	}
	if r.TextLines > 0 {
		fmt.Fprintf(&b,
			"\n%s text. Text has no run or seq, so a missing line cannot be detected: verify the JSON files of the same log.",
			english.Count(r.TextLines, "line is", "lines are"))
	}
	return b.String()
}
