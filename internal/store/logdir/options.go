package logdir

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Options say how a Dir works. The zero value is usable.
type Options struct {
	// Sync says when written bytes are forced to the disk. Zero: once a second.
	Sync Policy
	// FS is the file system. Nil: the operating system's.
	FS filesystem.FS
	// Clock gives the time for rotation and retention. Nil: time.Now.
	Clock func() time.Time
	// Report is told what was found or done that a person should know. It is called by the writer and by goroutines
	// of the Dir; it must not block and must not call the Dir. Nil: not told.
	Report func(Event)
	// Shared: other logs get a part of the records.
	Shared bool
	// Retention has the options of the files that will be written, by their handlers' paths. Open applies it if it cannot
	// write the journal otherwise.
	Retention map[string]FileOptions
	// InUse names the runs that Open must not pack: see [journal.Packed]. Nil: nothing is packed.
	InUse func(run string) bool
	// For tests:
	inline  bool  // everything happens in the caller's goroutine, in a fixed order
	journal int64 // see journalLimit
	maxOpen int   // how many log files are open at a time; zero: what the system allows, up to 4,096

	pinned func(path string) bool // nil: filesystem.Pinned
}

func (o Options) complete() Options {
	if o.FS == nil {
		o.FS = filesystem.OS{}
	}
	if o.Clock == nil {
		o.Clock = time.Now
	}
	if o.Report == nil {
		o.Report = func(Event) {}
	}
	if o.pinned == nil {
		o.pinned = filesystem.Pinned
	}
	o.journal = cmp.Or(o.journal, journalLimit)
	o.maxOpen = cmp.Or(o.maxOpen, filesystem.MaxOpen())
	return o
}

// FileOptions say how one file is rotated and kept. The zero value never rotates and keeps everything.
type FileOptions struct {
	// Rotate is the size in bytes that a file may not exceed, unless one record alone is larger. Zero: no rotation by size.
	Rotate int64
	// Every rotates at multiples of this duration in UTC (24h: at midnight UTC) unless the file is empty. Zero: no
	// rotation by time.
	Every time.Duration
	// Keep is how many rotated files stay. Zero: all.
	Keep int
	// MaxAge removes rotated files last written longer ago than this. Zero: none.
	MaxAge time.Duration
	// MaxTotal bounds the bytes of the file and its rotated ones together; the oldest rotated ones go first. Zero: no bound.
	MaxTotal int64
	// Compress is what happens to a rotated file, in the background.
	Compress layout.Compression
}

// Retains reports whether old files are deleted.
func (o FileOptions) Retains() bool { return o.Keep > 0 || o.MaxAge > 0 || o.MaxTotal > 0 }

// Policy says when written bytes are forced to the disk: Always, Never, or so long after a commit at most. Zero: a second.
//
// A commit survives the death of the process in any case. The policy is about power cuts and crashes of the operating system.
type Policy time.Duration

const (
	// Always forces every commit to the disk before it is acknowledged.
	Always Policy = -1
	// Never leaves it to the operating system.
	Never Policy = -2
)

// ParsePolicy reads never, always, or a duration such as 1s.
func ParsePolicy(s string) (Policy, error) {
	switch strings.ToLower(s) {
	case "never":
		return Never, nil
	case "always":
		return Always, nil
	case "":
		return 0, nil
	}
	d, err := units.ParseDuration(s)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("unknown fsync policy %q (never, always, or a duration such as 1s)", s)
	}
	return Policy(d), nil
}

func (p Policy) String() string {
	switch p {
	case Never:
		return "never"
	case Always:
		return "always"
	}
	return p.Interval().String()
}

// Interval is how long committed bytes may wait for a sync.
func (p Policy) Interval() time.Duration {
	if p <= 0 {
		return time.Second
	}
	return time.Duration(p)
}
