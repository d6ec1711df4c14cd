package checker

import (
	"fmt"
	"sort"
	"strings"
)

// A Kind is a category of problem. The package comment explains each.
type Kind string

const (
	Torn       Kind = "torn"
	Invalid    Kind = "invalid"
	BadKeys    Kind = "keys"
	Unknown    Kind = "unknown"
	Altered    Kind = "altered"
	Misrouted  Kind = "misrouted"
	Duplicate  Kind = "duplicate"
	OutOfOrder Kind = "disorder"
	Lost       Kind = "lost"
	Accounting Kind = "accounting"
)

// maxDescribed is how many problems of a kind are described; all are counted.
const maxDescribed = 5

// A Report has a destination's statistics and problems.
type Report struct {
	Path         string
	Files        int
	Lines        int
	Records      int // lines whose id belongs to a ledger's source
	InFlight     int // those among Records whose worker died before it wrote the ledger entry
	Foreign      int // lines marked as foreign
	Other        int // lines from the collector and from programs without a ledger
	Runs         int
	Dropped      uint64 // reported by "records dropped" records
	ReportedLost uint64 // reported by "records lost" records
	Seqs         Seqs   // seq statistics, summed over all runs
	Counts       map[Kind]int
	Problems     []string // the first few of each kind
	PerWorker    map[string]int

	described map[Kind]int // calls of addMany by kind, including those beyond the limit maxDescribed
}

// Seqs are statistics of a JSON log that need no ledger, so any other program that reads the files must get the same.
type Seqs struct {
	Missing     uint64 // missing up to each run's last line, plus those reported as lost after it
	Unexplained uint64 // those among Missing that their run's "records dropped" records do not cover
	Duplicates  int
	OutOfOrder  int
}

func (r *Report) add(kind Kind, at fmt.Stringer, format string, args ...any) {
	r.addMany(kind, 1, at, format, args...)
}

// addMany counts n problems with one description.
func (r *Report) addMany(kind Kind, n int, at fmt.Stringer, format string, args ...any) {
	r.Counts[kind] += n
	r.described[kind]++
	if r.described[kind] <= maxDescribed {
		where := ""
		if at != nil {
			where = at.String() + ": "
		}
		r.Problems = append(r.Problems, fmt.Sprintf("%s: %s%s", kind, where, fmt.Sprintf(format, args...)))
	}
}

// Err returns an error that lists the problems, or nil if there are none.
func (r *Report) Err() error {
	if len(r.Counts) == 0 {
		return nil
	}
	var counts []string
	for kind, n := range r.Counts {
		counts = append(counts, fmt.Sprintf("%d %s", n, kind))
	}
	sort.Strings(counts)
	return fmt.Errorf("%s: %s\n\t%s", r.Path, strings.Join(counts, ", "), strings.Join(r.Problems, "\n\t"))
}

// String returns a one-line summary.
func (r *Report) String() string {
	return fmt.Sprintf("%s: %d lines in %d files, %d records of ledgers (%d not yet noted), %d foreign, %d others, %d runs, told: %d dropped, %d lost; problems: %d",
		r.Path, r.Lines, r.Files, r.Records, r.InFlight, r.Foreign, r.Other, r.Runs, r.Dropped, r.ReportedLost, r.problems())
}

func (r *Report) problems() int {
	n := 0
	for _, c := range r.Counts {
		n += c
	}
	return n
}
