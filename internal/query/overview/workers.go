package overview

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

const vanished = "vanished"

// failures are the records that say how a worker ended badly.
var failures = map[string]string{"worker killed": "killed", "worker died": "died", "worker failed": "failed", "command failed": "failed"}

// noteFailure looks at a record of w that is an error or the collector's own.
func (a *Activity) noteFailure(w *worker, level record.Level, line []byte) {
	if level >= record.Fatal {
		w.Failure = "crashed"
	}
	if !bytes.Contains(line, []byte(`"logger":"`+wire.OwnLogger+`"`)) && !bytes.Contains(line, []byte(`"logger":"exec"`)) {
		return
	}
	r, _ := record.Parse(line)
	w.Failure = cmp.Or(failures[r.Msg], w.Failure)
	if r.Msg != wire.MsgVanished && r.Msg != wire.MsgHeardAgain {
		return
	}
	app, _ := r.Str("of_app")
	name, _ := r.Str("of_worker")
	if of := a.worker(app, name); r.Msg == wire.MsgVanished {
		of.Failure = cmp.Or(of.Failure, vanished)
	} else if of.Failure == vanished {
		of.Failure = ""
	}
}

// evictWorkers forgets a tenth of the workers: healthy ones first, and of these the longest silent.
func (a *Activity) evictWorkers() {
	keys := slices.SortedFunc(maps.Keys(a.workers), func(x, y string) int {
		v, w := a.workers[x], a.workers[y]
		return cmp.Or(cmp.Compare(v.trouble(), w.trouble()), bytes.Compare(v.seen[:], w.seen[:]))
	})
	for _, key := range keys[:len(keys)/10] {
		delete(a.workers, key)
	}
	a.who = nil
}

// trouble ranks a worker by how much attention it needs. It is coarse, so that rows do not change places all the time.
func (w *Worker) trouble() int {
	switch {
	case w.Failure != "":
		return 3
	case w.Lost+w.Dropped > 0:
		return 2
	case w.Errors > 0:
		return 1
	}
	return 0
}

// SortWorkers returns the workers ordered by one of their JSON keys, the largest first; a leading "-" reverses that. Any other
// order puts the failed ones first.
func SortWorkers(workers []Worker, order string) []Worker {
	key, reverse := strings.CutPrefix(order, "-")
	sorted := append([]Worker{}, workers...)
	slices.SortFunc(sorted, func(a, b Worker) int {
		var first int
		switch key {
		case "name":
		case "rate":
			first = cmp.Compare(b.Rate, a.Rate)
		case "records":
			first = cmp.Compare(b.Records, a.Records)
		case "errors":
			first = cmp.Compare(b.Errors, a.Errors)
		case "dropped":
			first = cmp.Compare(b.Dropped, a.Dropped)
		case "lost":
			first = cmp.Compare(b.Lost, a.Lost)
		case "buffer":
			first = cmp.Compare(b.Buffer, a.Buffer)
		case "seen":
			first = b.Seen.Compare(a.Seen)
		default:
			first = cmp.Compare(b.trouble(), a.trouble())
		}
		return cmp.Or(first, cmp.Compare(a.App, b.App), natural(a.Name, b.Name))
	})
	if reverse {
		slices.Reverse(sorted)
	}
	return sorted
}
