package layout

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A Question is what a reader asks for, as far as that decides which parts it needs. The zero value needs all.
type Question struct {
	Apps  []string  // it concerns only these apps
	Since time.Time // it concerns no earlier record
	Live  bool      // it concerns only what the workers are doing now, which the active collectors know
}

// PartNote returns one note on what parts leave out of the answer to a question, or "" if they leave out nothing.
func PartNote(parts []verdict.Part, q Question) string {
	apps := appReasons(parts, q.Apps)
	reasons := slices.Concat(partitionReasons(parts), apps)
	if !q.Live {
		reasons = slices.Concat(reasons, pairReasons(parts), earlierLogReasons(parts, q.Since))
	}
	if len(reasons) == 0 {
		return ""
	}
	if len(parts) > 1 && len(reasons) == len(apps) { // they may well be all collectors
		return text.Printable("this may be only part of the log: " + apps[0])
	}
	return text.Printable("this is only part of the log: " + strings.Join(reasons, "; "))
}

// partitionReasons describes the partitions of parts, unless they are all. One that a part has given up continues in another log.
func partitionReasons(parts []verdict.Part) (reasons []string) {
	current := map[int][]int{} // by the number of partitions
	former := map[int][]int{}
	allRetired := true
	unpartitioned := false
	for _, p := range parts {
		if total := p.PartitionCount; total > 0 {
			current[total] = append(current[total], p.Partitions...)
			former[total] = append(former[total], p.FormerPartitions...)
		} else {
			unpartitioned = true
		}
		allRetired = allRetired && p.PartitionCount > 0 && len(p.Partitions) == 0
	}
	for _, total := range slices.Sorted(maps.Keys(current)) {
		covered := sortedSet(current[total])
		superseded := len(covered) == 0 && !allRetired // the other parts have another number of partitions, or none
		if len(covered) == total || superseded {
			continue
		}
		reason := fmt.Sprintf("it covers partitions %s of %d", wire.FormatRanges(covered), total)
		if len(covered) == 0 {
			reason = fmt.Sprintf("it covers none of %s", english.Count(total, "partition", "partitions"))
		}
		moved := slices.DeleteFunc(sortedSet(former[total]), func(n int) bool { return slices.Contains(covered, n) })
		if len(moved) > 0 {
			reason += ", and had " + wire.FormatRanges(moved) + " until a handover"
		}
		if unpartitioned {
			reason += ", besides a log that records no partitions"
		}
		reasons = append(reasons, reason)
	}
	return reasons
}

// appReasons names the apps of parts if each is limited to some. No collector knows which other apps exist.
func appReasons(parts []verdict.Part, asked []string) []string {
	var covered []string
	for _, p := range parts {
		if len(p.Apps) == 0 {
			return nil
		}
		covered = append(covered, p.Apps...)
	}
	asksForOthers := len(asked) == 0 || slices.ContainsFunc(asked, func(app string) bool { return !slices.Contains(covered, app) })
	covered = sortedSet(covered)
	switch {
	case len(covered) == 0 || !asksForOthers:
		return nil
	case len(covered) == 1:
		return []string{"it covers the app " + covered[0]}
	}
	return []string{"it covers the apps " + strings.Join(covered, ", ")}
}

func pairReasons(parts []verdict.Part) (reasons []string) {
	for _, p := range parts {
		isPartner := func(other verdict.Part) bool { return other.ID != p.ID && other.Pair == p.Pair }
		if p.Pair != "" && !slices.ContainsFunc(parts, isPartner) {
			reasons = append(reasons, "it has one half of the failover pair "+p.Pair)
		}
	}
	return sortedSet(reasons)
}

func earlierLogReasons(parts []verdict.Part, since time.Time) []string {
	var names []string
	for _, e := range verdict.AbsentLogs(parts) {
		if !since.After(e.Until) {
			names = append(names, e.String())
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"earlier records of its partitions went to " + strings.Join(sortedSet(names), ", ")}
}

func sortedSet[T int | string](items []T) []T {
	return slices.Compact(slices.Sorted(slices.Values(items)))
}
