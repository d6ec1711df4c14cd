package journal

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"sort"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

// RunHashes holds the CRC32C of the ID of each run that was forgotten before it had ended: four bytes each, big-endian, sorted.
// It tells a forgotten run that returns from a new run that has lost its start. It is never modified in place.
// The earlier records of a run that returns count as unseen, or as lost if the run had closed.
// A false match turns lost into unseen, never into complete.
type RunHashes []byte

const (
	hashSize = 4
	// maxRunHashes keeps the chance that a new run matches a hash below 1 in 17,000.
	// Beyond it, a new run that has lost its first records counts only as unseen, and raises the alert LogbraidMaybeLost.
	maxRunHashes = 250_000
)

func hashRun(id string) uint32 { return crc32.Checksum([]byte(id), castagnoli) }

// Len returns the number of hashes. If verdict.EvictedTotals.Unfinished is greater, some forgotten runs have none.
func (h RunHashes) Len() int { return len(h) / hashSize }

func (h RunHashes) at(i int) uint32 { return binary.BigEndian.Uint32(h[i*hashSize:]) }

// Contains reports whether the run's hash is in h.
func (h RunHashes) Contains(id string) bool {
	hash := hashRun(id)
	i := sort.Search(h.Len(), func(i int) bool { return h.at(i) >= hash })
	return i < h.Len() && h.at(i) == hash
}

// with returns h with as many of the runs as fit. Equal hashes are kept, so that Len counts runs.
func (h RunHashes) with(ids []string) RunHashes {
	if len(ids) == 0 || h.Len() >= maxRunHashes {
		return h
	}
	var hashes []uint32
	for i := range h.Len() {
		hashes = append(hashes, h.at(i))
	}
	for _, id := range ids[:min(len(ids), maxRunHashes-h.Len())] {
		hashes = append(hashes, hashRun(id))
	}
	slices.Sort(hashes)
	all := make(RunHashes, 0, len(hashes)*hashSize)
	for _, hash := range hashes {
		all = binary.BigEndian.AppendUint32(all, hash)
	}
	return all
}

// moveToHistory removes a run from Runs, and adds its counts to the history. Its findings keep their dates.
func (s *State) moveToHistory(id string) {
	r := s.Runs[id]
	delete(s.Runs, id)
	if r.Subject == "" {
		return // a run that is known only from the log files is in no total
	}
	h := &s.VerdictHistory
	h.Evicted.Runs++
	h.Evicted.Logged += r.LastSeq
	h.Evicted.Losses = h.Evicted.Plus(r.Losses)
	move := func(cause verdict.Cause, count, settled uint64, foundAt int64) {
		if settled > 0 {
			h.Settled = verdict.Of(h.Settled...).With(verdict.Finding{Cause: cause, Count: settled}).Findings
		}
		*h = h.WithDate(cause, verdict.DatedCount{Count: verdict.SubSat(count, settled), Time: foundAt})
	}
	move(verdict.Lost, r.Lost, r.Settled.Lost, r.LossFoundAt)
	move(verdict.Dropped, r.NetDropped(), r.Settled.Dropped, r.LossFoundAt)
	move(verdict.Unseen, r.Unseen, r.Settled.Unseen, r.LossFoundAt)
	if r.Ended {
		return
	}
	h.Evicted.Unfinished++
	var settled uint64
	if r.Settled.End {
		settled = 1
	}
	move(verdict.Unfinished, 1, settled, r.UnresponsiveSince)
}
