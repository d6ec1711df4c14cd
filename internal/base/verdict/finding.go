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

// Causes that make the verdict Incomplete. Each comment gives what Finding.Count counts.
const (
	Lost         Cause = "lost"          // records that never arrived and cannot be resent
	Removed      Cause = "removed"       // records that were committed and are no longer in the files
	Dropped      Cause = "dropped"       // records that a publisher dropped and reported
	Rejected     Cause = "rejected"      // records that the collector rejected and has not received since
	Undelivered  Cause = "undelivered"   // records left in buffer files
	ForeignLost  Cause = "foreign_lost"  // foreign messages that the collector had to discard
	Refused      Cause = "refused"       // requests from authenticated senders that an input rejected permanently
	FilesMissing Cause = "files_missing" // log files that were deleted or truncated, other than by retention
	Corrupt      Cause = "corrupt"       // lines that are torn, duplicated or out of order
)

// Causes that make the verdict Unknown. Each comment gives what Finding.Count counts.
const (
	Damaged     Cause = "damaged"      // times that committed files were found deleted, truncated or rolled back
	StreamGap   Cause = "stream_gap"   // times that the stream was purged or replaced before it was read
	Vanished    Cause = "vanished"     // runs that went silent without closing
	Unfinished  Cause = "unfinished"   // runs that have not closed, and are not known to be alive
	RelayKilled Cause = "relay_killed" // wrapped commands whose output was not read to its end
	PowerLoss   Cause = "power_loss"   // runs whose buffer file was open when its machine went down or its disk failed
	Unseen      Cause = "unseen"       // records that this log never received, but another log may have
	Replaced    Cause = "replaced"     // logs whose partitions this one took without a handover
	Unproven    Cause = "unproven"     // anything else that prevents a proof; Detail describes it
)

// A scope selects the jobs that a finding counts against.
type scope int

const (
	scopeRun       scope = iota // the job that owns the run
	scopeDirectory              // every job that was running at the time
)

type causeInfo struct {
	cause           Cause
	scope           scope
	state           State
	countsAsMissing bool // its count adds to Verdict.Missing
	unit, text      string
}

// causeTable describes every cause, in the order in which findings are shown.
var causeTable = [...]causeInfo{
	{Lost, scopeRun, Incomplete, true, "record", "lost"},
	{Removed, scopeDirectory, Incomplete, true, "record", "missing from the log files"},
	{Dropped, scopeRun, Incomplete, true, "record", "dropped by workers"},
	{Rejected, scopeRun, Incomplete, true, "record", "rejected by the collector"},
	{Undelivered, scopeRun, Incomplete, true, "record", "not delivered yet"},
	{ForeignLost, scopeDirectory, Incomplete, true, "foreign message", "discarded under overload"},
	{Refused, scopeDirectory, Incomplete, false, "request", "refused"},
	{FilesMissing, scopeDirectory, Incomplete, false, "log file", "deleted or truncated"},
	{Corrupt, scopeDirectory, Incomplete, false, "line", "torn, duplicated or out of order"},
	{Damaged, scopeDirectory, Unknown, false, "case", "of damage to the log files"},
	{StreamGap, scopeDirectory, Unknown, false, "gap", "in the stream"},
	{Vanished, scopeRun, Unknown, false, "worker", "vanished, whose last records may be missing"},
	{Unfinished, scopeRun, Unknown, false, "run", "not closed, whose last records may be missing"},
	{RelayKilled, scopeRun, Unknown, false, "relay", "killed, so output of a wrapped command may be missing"},
	{PowerLoss, scopeRun, Unknown, false, "worker",
		"cut off by a full disk, reboot or power loss, whose last records may be missing"},
	{Unseen, scopeRun, Unknown, false, "record", "not seen here, possibly in another log"},
	{Replaced, scopeDirectory, Unknown, false, "earlier log", "replaced without a partition handover"},
	{Unproven, scopeDirectory, Unknown, false, "check", "not possible"},
}

// Causes lists all causes.
func Causes() []Cause {
	all := make([]Cause, len(causeTable))
	for i, m := range causeTable {
		all[i] = m.cause
	}
	return all
}

// info returns the cause's row of causeTable and its index. A cause from a later version sorts last and has the state
// Unknown.
func (c Cause) info() (causeInfo, int) {
	for i, m := range causeTable {
		if m.cause == c {
			return m, i
		}
	}
	return causeInfo{c, scopeDirectory, Unknown, false, "case", "of " + string(c)}, len(causeTable)
}

// IsDirectoryWide reports whether the cause concerns the log as a whole, and so every job that was running. Any other cause
// concerns one run, and only the job that owns it.
func (c Cause) IsDirectoryWide() bool {
	m, _ := c.info()
	return m.scope == scopeDirectory
}

// String formats the finding as one line that is safe to print on a terminal.
func (f Finding) String() string {
	m, _ := f.Cause.info()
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
	case f.Count > 1 && !m.countsAsMissing:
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
		if !unicode.IsGraphic(r) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}
