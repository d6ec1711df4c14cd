package source

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// This file is several collectors on one stream, such as a hot standby, each with a complete log of its own. Each leaves a mark in the
// stream that says how far its log is, and deletes nothing that another log lacks, unless that one's collector is gone for too long.
//
// A mark is a consumer that never gets a message. The server keeps it with the stream, and only its own collector writes it.

const (
	// markEvery is how often a mark is written anew, so that the others see that its collector is there.
	markEvery = 10 * time.Second
	// shortOfRoom is how long one may be gone when the stream is 7/8 full. Then it costs the workers their room.
	shortOfRoom = time.Minute
)

// Keys of a mark's metadata.
const (
	markAt   = "logbraid-at"   // seq up to which the log has everything
	markDir  = "logbraid-log"  // host and directory, for people
	markTime = "logbraid-time" // makes each writing differ
)

// marks are owned by tend, from Start on.
type marks struct {
	name    string // of our own
	dir     string
	at      uint64 // that it says
	written time.Time
	others  map[string]sighting // by name
}

// sighting is since when a mark has been as it is: another host's clock does not count.
type sighting struct {
	time  string
	since time.Time
}

// newMarks finds the name of a log's mark, which stays in the log directory.
func newMarks(dir string) (marks, error) {
	host, _ := os.Hostname()
	m := marks{dir: host + ":" + dir}
	path := filepath.Join(dir, ".logbraid", "mark")
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return m, fmt.Errorf("name the log for its stream: %w", err)
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 {
		text = []byte("log-" + rand.Text()[:10])
		err = os.WriteFile(path, text, 0o600)
	}
	if err != nil {
		return m, fmt.Errorf("name the log for its stream: %w", err)
	}
	m.name = string(text)
	return m, nil
}

// mark says in the stream that our log has everything up to a seq.
func (s *Stream) mark(ctx context.Context, at uint64) error {
	_, err := s.js.CreateOrUpdateConsumer(ctx, s.Name, jetstream.ConsumerConfig{
		Durable: s.marks.name, Description: "how far a log is", AckPolicy: jetstream.AckNonePolicy, DeliverPolicy: jetstream.DeliverNewPolicy,
		FilterSubject: closedSubject(s.Name), // nothing comes there
		Metadata:      map[string]string{markAt: strconv.FormatUint(at, 10), markDir: s.marks.dir, markTime: time.Now().UTC().Format(time.RFC3339Nano)},
	})
	if err != nil {
		return fmt.Errorf("mark how far the log is: %w", err)
	}
	s.marks.at, s.marks.written = at, time.Now()
	return nil
}

// eachMark calls do for each log's mark.
func (s *Stream) eachMark(ctx context.Context, st jetstream.Stream, do func(name string, mark map[string]string)) error {
	list := st.ListConsumers(ctx)
	for c := range list.Info() {
		if c.Config.Metadata[markAt] != "" {
			do(c.Name, c.Config.Metadata)
		}
	}
	if err := list.Err(); err != nil {
		return fmt.Errorf("look for other collectors of the stream: %w", err)
	}
	return nil
}

// share tells the other collectors how far our log is, and returns up to where all of theirs are.
func (s *Stream) share(ctx context.Context, st jetstream.Stream, at uint64) (uint64, error) {
	info := st.CachedInfo()
	patience := s.Forget
	if room := info.Config.MaxBytes; room > 0 && info.State.Bytes > uint64(room)/8*7 {
		patience = min(patience, shortOfRoom)
	}
	least, others := uint64(math.MaxUint64), map[string]sighting{}
	err := s.eachMark(ctx, st, func(name string, mark map[string]string) {
		if name == s.marks.name {
			return
		}
		theirs, _ := strconv.ParseUint(mark[markAt], 10, 64)
		seen := s.marks.others[name]
		if seen.time != mark[markTime] {
			seen = sighting{mark[markTime], time.Now()}
		}
		former := mark[markDir] == s.marks.dir // of our own directory, before its state was deleted
		if !former && time.Since(seen.since) <= patience {
			others[name], least = seen, min(least, theirs)
			return
		}
		if err := s.js.DeleteConsumer(ctx, s.Name, name); err == nil && !former && theirs < info.State.LastSeq {
			s.Report("another collector is gone: the stream no longer keeps for it what its log lacks",
				"stream", s.Name, "log", mark[markDir], "log_at", theirs, "last", info.State.LastSeq, "gone_for", patience.String())
		}
	})
	if err != nil {
		return 0, err
	}
	s.marks.others = others
	// A collector that cannot write its log is as good as gone.
	there := at != s.marks.at || s.queue.Stats().Messages == 0
	if there && time.Since(s.marks.written) > min(markEvery, s.Forget/4) || len(others) > 0 && at != s.marks.at {
		err = s.mark(ctx, at)
	}
	return least, err
}

// readers say whose the stream is, to a collector that is about to close it or to change its subjects.
type readers struct {
	any  bool  // some log has read it and may lack something
	ours bool  // our log has read it
	busy error // another collector reads it now
}

func (s *Stream) readers(ctx context.Context, st jetstream.Stream) (r readers, err error) {
	err = s.eachMark(ctx, st, func(name string, mark map[string]string) {
		r.any = true
		written, _ := time.Parse(time.RFC3339Nano, mark[markTime])
		if name == s.marks.name || mark[markDir] == s.marks.dir {
			r.ours = true
		} else if time.Since(written) < shortOfRoom {
			r.busy = fmt.Errorf("another collector reads it, for the log in %s: stop that one, or give both the same LOGBRAID_DELIVERY, LOGBRAID_PREFIX and LOGBRAID_APPS", mark[markDir])
		}
	})
	return r, err
}
