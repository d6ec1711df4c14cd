package wire

import (
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
)

// A partitioning NATS server maps PREFIX.app.worker to PREFIX.N.app.worker; see deploy/nats/partitions.conf.

// MaxPartitions is the maximum number of partitions of a prefix.
const MaxPartitions = 256

// Partitions is a subset of a fixed number of partitions. The zero value means that there is no partitioning.
type Partitions struct {
	Total int
	List  []int // sorted, without duplicates
}

// ParsePartitions parses "0-3/12", "0,5,8-9/12" or "none/12". Empty text gives the zero value.
func ParsePartitions(text string) (Partitions, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return Partitions{}, nil
	}
	list, total, _ := strings.Cut(text, "/")
	count, err := strconv.Atoi(strings.TrimSpace(total))
	if err != nil || count < 1 || count > MaxPartitions {
		return Partitions{}, fmt.Errorf("must end in a slash and the number of partitions, 1 to %d", MaxPartitions)
	}
	p := Partitions{Total: count}
	if strings.EqualFold(strings.TrimSpace(list), "none") {
		return p, nil
	}
	for item := range strings.SplitSeq(list, ",") {
		from, to, isRange := strings.Cut(item, "-")
		if !isRange {
			to = from
		}
		first, badFirst := strconv.Atoi(strings.TrimSpace(from))
		last, badLast := strconv.Atoi(strings.TrimSpace(to))
		switch {
		case errors.Join(badFirst, badLast) != nil || first > last:
			return Partitions{}, fmt.Errorf("%q is neither a number nor an ascending range", item)
		case last >= count:
			return Partitions{}, fmt.Errorf("%d partitions are numbered 0 to %d", count, count-1)
		}
		for n := first; n <= last; n++ {
			p.List = append(p.List, n)
		}
	}
	slices.Sort(p.List)
	p.List = slices.Compact(p.List)
	return p, nil
}

// String returns the form that ParsePartitions accepts.
func (p Partitions) String() string { return FormatRanges(p.List) + "/" + strconv.Itoa(p.Total) }

// Has reports whether partition n is in the subset.
func (p Partitions) Has(n int) bool { return slices.Contains(p.List, n) }

// FormatRanges formats sorted numbers as "0-3,7", or "none".
func FormatRanges(list []int) string {
	if len(list) == 0 {
		return "none"
	}
	var items []string
	for len(list) > 0 {
		n := 1
		for n < len(list) && list[n] == list[0]+n {
			n++
		}
		item := strconv.Itoa(list[0])
		if n > 1 {
			item += "-" + strconv.Itoa(list[n-1])
		}
		items, list = append(items, item), list[n:]
	}
	return strings.Join(items, ",")
}

// PartitionOf returns a worker's partition as the mapping function partition(total,1,2) computes it: FNV-1a of the two tokens
// (nats-server, subject_transform.go).
func PartitionOf(app, worker string, total int) int {
	h := fnv.New32a()
	_, _ = h.Write([]byte(EscapeToken(app) + EscapeToken(worker)))
	return int(h.Sum32() % uint32(total))
}

// CutPartition undoes the mapping. It returns an unmapped subject unchanged, with partition -1.
func CutPartition(prefix, subject string) (published string, partition int) {
	rest, hasPrefix := strings.CutPrefix(subject, prefix+".")
	token, rest, _ := strings.Cut(rest, ".")
	if hasPrefix && strings.Contains(rest, ".") {
		n, err := strconv.Atoi(token)
		inRange := err == nil && n >= 0 && n < MaxPartitions
		if inRange && strconv.Itoa(n) == token {
			return prefix + "." + rest, n
		}
	}
	return subject, -1
}
