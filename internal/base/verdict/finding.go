package verdict

import (
	"strconv"
	"strings"
	"unicode"
)

// A Finding is one reason why a log is not, or may not be, complete.
type Finding struct {
	Cause  Cause  `json:"cause"`
	Count  uint64 `json:"count"`            // in the unit of the cause
	Detail string `json:"detail,omitempty"` // an example: a worker, a file, a reason
}

// A Cause names a kind of finding. The names appear in JSON, in metrics and in the journal, and never change.
type Cause string

// Causes that make a log incomplete, with what they count.
const (
	Lost         Cause = "lost"          // records that never arrived and that nobody can resend
	Removed      Cause = "removed"       // records that were committed and are no longer in the files
	Dropped      Cause = "dropped"       // records that a publisher dropped and reported
	Rejected     Cause = "rejected"      // records that the collector rejected and has not received since
	Undelivered  Cause = "undelivered"   // records left in buffer files
	ForeignLost  Cause = "foreign_lost"  // foreign messages that the collector had to discard
	Refused      Cause = "refused"       // requests of authenticated senders that an input refused for good
	FilesMissing Cause = "files_missing" // log files that are gone or cut, retention aside
	Corrupt      Cause = "corrupt"       // lines that are torn, duplicated or out of order
)

// Causes that leave it unknown, with what they count.
const (
	Damaged     Cause = "damaged"      // times that committed files were found deleted, cut or rolled back
	StreamGap   Cause = "stream_gap"   // times that the stream was purged or replaced before it was read
	Vanished    Cause = "vanished"     // runs that went silent without closing
	Unfinished  Cause = "unfinished"   // runs that have not closed, and that nobody watches
	RelayKilled Cause = "relay_killed" // wrapped commands whose output nobody read to its end
	PowerLoss   Cause = "power_loss"   // runs whose buffer file was open when its machine or disk went down
	Unseen      Cause = "unseen"       // records that this log never saw, and another may have
	Unproven    Cause = "unproven"     // anything else that prevents a proof; the detail says what
)

// A scope says which jobs a finding counts against.
type scope int

const (
	ofRun       scope = iota // the job that owns the run
	ofDirectory              // every job that was running at the time
)

type meaning struct {
	cause      Cause
	scope      scope
	state      State
	missing    bool // its count adds to Verdict.Missing
	unit, text string
}

// meanings is in the order in which findings are shown.
var meanings = [...]meaning{
	{Lost, ofRun, Incomplete, true, "record", "lost"},
	{Removed, ofDirectory, Incomplete, true, "record", "missing from the log files"},
	{Dropped, ofRun, Incomplete, true, "record", "dropped by workers"},
	{Rejected, ofRun, Incomplete, true, "record", "rejected by the collector"},
	{Undelivered, ofRun, Incomplete, true, "record", "not delivered yet"},
	{ForeignLost, ofDirectory, Incomplete, true, "foreign message", "discarded under overload"},
	{Refused, ofDirectory, Incomplete, false, "request", "refused"},
	{FilesMissing, ofDirectory, Incomplete, false, "log file", "deleted or truncated"},
	{Corrupt, ofDirectory, Incomplete, false, "line", "torn, duplicated or out of order"},
	{Damaged, ofDirectory, Unknown, false, "case", "of damage to the log files"},
	{StreamGap, ofDirectory, Unknown, false, "gap", "in the stream"},
	{Vanished, ofRun, Unknown, false, "worker", "vanished, whose last records may be missing"},
	{Unfinished, ofRun, Unknown, false, "run", "not closed, whose last records may be missing"},
	{RelayKilled, ofRun, Unknown, false, "relay", "killed, so output of a wrapped command may be missing"},
	{PowerLoss, ofRun, Unknown, false, "worker", "cut off by a reboot or power loss, whose last records may be missing"},
	{Unseen, ofRun, Unknown, false, "record", "not seen here, possibly in another log"},
	{Unproven, ofDirectory, Unknown, false, "check", "not possible"},
}

// Causes lists all causes.
func Causes() []Cause {
	all := make([]Cause, len(meanings))
	for i, m := range meanings {
		all[i] = m.cause
	}
	return all
}

// meaning also returns the cause's rank. A cause from a later version leaves the verdict unknown.
func (c Cause) meaning() (meaning, int) {
	for i, m := range meanings {
		if m.cause == c {
			return m, i
		}
	}
	return meaning{c, ofDirectory, Unknown, false, "case", "of " + string(c)}, len(meanings)
}

// OfDirectory reports whether the cause concerns the log as a whole, and so every job that was running. Any other concerns
// one run, and only the job that owns it.
func (c Cause) OfDirectory() bool {
	m, _ := c.meaning()
	return m.scope == ofDirectory
}

// String describes the finding on one line that is safe on a terminal.
func (f Finding) String() string {
	m, _ := f.Cause.meaning()
	if f.Count != 1 {
		m.unit += "s"
	}
	count := strconv.FormatUint(f.Count, 10)
	for i := len(count) - 3; i > 0; i -= 3 {
		count = count[:i] + "," + count[i:]
	}
	text := count + " " + m.unit + " " + m.text
	switch {
	case f.Detail == "":
	case f.Cause == Unproven:
		text = f.Detail
	case f.Count > 1 && !m.missing:
		text += " (such as " + f.Detail + ")"
	default:
		text += " (" + f.Detail + ")"
	}
	return printable(text)
}

// Describe lists findings on one line.
func Describe(findings []Finding) string {
	reasons := make([]string, len(findings))
	for i, f := range findings {
		reasons[i] = f.String()
	}
	return strings.Join(reasons, "; ")
}

func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}
