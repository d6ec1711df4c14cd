package verdict

import (
	"slices"
	"time"
)

// A Part describes which records one log directory holds, where several collectors share them. It is a value: its slices are
// replaced, never modified in place.
type Part struct {
	ID       string `json:"id,omitempty"`       // stays the same when the directory moves
	Location string `json:"location,omitempty"` // host:directory

	PartitionCount   int      `json:"of,omitempty"`                // 0 without partitions
	Partitions       []int    `json:"partitions,omitempty"`        // those that its collector had when it last ran
	FormerPartitions []int    `json:"former_partitions,omitempty"` // those that it has given up
	Apps             []string `json:"apps,omitempty"`              // empty means all
	Pair             string   `json:"pair,omitempty"`              // the stream of its failover pair

	Earlier []EarlierLog `json:"earlier,omitempty"`
}

// An EarlierLog had some of a Part's partitions before it, and holds their records of that time.
// Earlier logs are recorded only with partitions and JetStream. Losing one directory of a failover pair, or that of a
// cleanly stopped collector in direct delivery, causes a warning but no finding. A Go consumer gets that warning in
// Diagnostics, not as a Gap, and Python's logbraid.read prints it on stderr.
type EarlierLog struct {
	ID       string    `json:"id,omitempty"` // optional in version 1 of part.json
	Location string    `json:"location"`
	Until    time.Time `json:"until"` // when the Part last took a partition from it
	// Replaced is set if it neither handed over nor was a failover partner, until a person accepts that.
	Replaced bool `json:"replaced,omitempty"`
}

// IsSameLog reports whether both describe one log.
func (e EarlierLog) IsSameLog(other EarlierLog) bool {
	return e.ID == other.ID && (e.ID != "" || e.Location == other.Location)
}

// String names the log. It includes the ID, because a replacement often has the same location.
func (e EarlierLog) String() string {
	if e.ID == "" {
		return printable(e.Location)
	}
	return printable(e.ID + " in " + e.Location)
}

// AbsentLogs returns the earlier logs of parts that are not among parts, each once.
func AbsentLogs(parts []Part) (absent []EarlierLog) {
	for _, successor := range parts {
		for _, e := range successor.Earlier {
			included := slices.ContainsFunc(parts, func(p Part) bool {
				if e.ID == "" {
					return p.Location == e.Location && p.ID != successor.ID
				}
				return p.ID == e.ID
			})
			if !included {
				absent = WithEarlierLog(absent, e)
			}
		}
	}
	return absent
}

// WithEarlierLog returns a copy of logs with e added, or merged into the entry for the same log.
func WithEarlierLog(logs []EarlierLog, e EarlierLog) []EarlierLog {
	logs = slices.Clone(logs)
	i := slices.IndexFunc(logs, e.IsSameLog)
	if i < 0 {
		return append(logs, e)
	}
	replaced := logs[i].Replaced || e.Replaced
	if e.Until.After(logs[i].Until) {
		logs[i] = e
	}
	logs[i].Replaced = replaced
	return logs
}

// ReplacedFinding counts the logs that one of parts has replaced, and that are not among parts.
func ReplacedFinding(parts []Part) Finding {
	f := Finding{Cause: Replaced}
	for _, e := range AbsentLogs(parts) {
		if e.Replaced {
			f.Count++
			f.Detail = e.String()
		}
	}
	return f
}
