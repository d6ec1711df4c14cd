package logdir

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Keep bounds several logs together: those whose options come from [Keep.Cover]. A zero field sets no limit.
type Keep struct {
	Age  time.Duration
	Size int64
}

// MinKeepSize is the smallest Keep.Size that works, since one record may take a quarter of it.
const MinKeepSize = 1 << 20

// maxKeepRotateSize is the largest file that Keep makes. It is below maxAwaitedSize.
const maxKeepRotateSize = 100 << 20

// Cover returns the options of one of n handlers that k bounds. It adds the rotation that o lacks.
//
// That rotation bounds the active files of fixed paths. See dueForKeep for those of templates.
func (k Keep) Cover(o FileOptions, n int) FileOptions {
	o.inBudget = k.Size > 0
	o.sizedByKeep = o.inBudget && o.RotateSize == 0 && o.RotateEvery == 0
	if o.sizedByKeep {
		o.RotateSize = min(k.Size/int64(max(fileSizeDivisor, maxActiveDivisor*n)), maxKeepRotateSize)
	}
	if k.Age > 0 {
		o.MaxAge = k.Age
		o.RotateEvery = cmp.Or(o.RotateEvery, min(max(k.Age/fileSpanDivisor, time.Second), 24*time.Hour))
	}
	return o
}

// cutToKeep returns, by log, the newest generation that Keep.Size deletes. logs must have all logs of the budget.
func (d *Dir) cutToKeep(logs map[string]FileOptions, listing listCache) map[string]uint64 {
	size := d.opts.Keep.Size
	if size == 0 {
		return nil
	}
	l := sizeLimit{minLeft: size / minLeftDivisor}
	var nextArchive int64
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		o := logs[name]
		if !o.inBudget {
			continue
		}
		info, _ := d.root.Lstat(name) // a log may have no active file
		active := d.countedActiveSize(name, info.Size, o)
		l.active += active
		if !o.sizedByKeep && name != d.opts.MainLog {
			l.minLeft += active // it may grow to any size, and must not displace all of the main log
		}
		files, _ := d.generations(d.activeFile(name), o, listing) // what cannot be read is kept
		for i := len(files) - 2; i >= 0; i-- {
			if files[i].sortTime.After(files[i+1].sortTime) {
				files[i].sortTime = files[i+1].sortTime // the numbers decide, or a changed clock would leave a hole
			}
		}
		if o.sizedByKeep && d.willCompress(name, o) && len(files) > 1 {
			nextArchive = max(nextArchive, min(files[len(files)-2].countedSize(), o.RotateSize)) // the newest may still be plain
		}
		l.files = append(l.files, files...)
	}
	// A large batch, or the unfinished archive of data that hardly shrinks, needs more room than is left above highWater.
	reserve := max(d.limits.lastCommit+nextArchive-size/headroomDivisor, 0)
	l.bytes = size - min(reserve, size/maxReserveDivisor)
	slices.SortStableFunc(l.files, func(a, b generation) int { return a.sortTime.Compare(b.sortTime) })
	c := l.cut()
	d.limits.credit = min(max(l.highWater()-c.used, size/minCreditDivisor), size/maxCreditDivisor)
	d.noteCut(c, listing)
	return c.upTo
}

// dueForKeep returns the logs of templates whose active file must be rotated, because only rotated files are compressed and
// deleted. Those are the files that are older than what Keep.Size has already deleted, and the largest ones once all together
// take a quarter of it.
func (d *Dir) dueForKeep(logs []classifiedLog) map[string]bool {
	if d.opts.Keep.Size == 0 || len(logs) == 0 {
		return nil
	}
	s := d.history.Base
	var deletedUpTo, total int64
	for name, at := range s.TimeCoverage.DeletedUpTo {
		if at > deletedUpTo && d.optionsOf(name).inBudget {
			deletedUpTo = at
		}
	}
	due := map[string]bool{}
	sizes := map[string]int64{}
	for _, log := range logs {
		if !log.hasTemplate() {
			continue
		}
		o := mostLenient(log.templates).Options
		info, err := d.root.Lstat(log.name)
		replaced := d.files[log.name] != nil && info.ID.Inode != s.Files[log.name].Inode
		isFile := err == nil && info.Mode.IsRegular()
		if !o.inBudget || !isFile || replaced {
			continue
		}
		outdated := max(s.TimeCoverage.WrittenAt[log.name], info.ModTime.UnixMilli()) < deletedUpTo
		due[log.name] = outdated || o.isOversized(info.Size)
		if o.sizedByKeep && !due[log.name] {
			sizes[log.name] = info.Size
			total += info.Size
		}
	}
	if total <= d.opts.Keep.Size/maxActiveDivisor {
		return due
	}
	largestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(sizes[b], sizes[a]), cmp.Compare(a, b)) }
	for _, name := range slices.SortedFunc(maps.Keys(sizes), largestFirst) {
		due[name] = total > d.opts.Keep.Size/activeLeftDivisor
		total -= sizes[name]
	}
	return due
}
