//go:build unix

package changes

import (
	"errors"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A compressor is a run of gzip, gunzip or zstd that is paused half-way, so that it spans a kill, a start or a rotation. Like
// those tools, it writes directly to the final name, refuses one that exists, and ends by copying the time and removing its input.
type compressor struct {
	plainName     string // identifies the generation
	input, output string
	keepsInput    bool
	modTime       time.Time
	file          *os.File
	unwritten     []byte
}

var (
	rotatedName = regexp.MustCompile(`^(.*[._]\d{6,7})(\.gz|\.zst)?$`)
	zstdEncoder = testutil.Value(zstd.NewWriter(nil))
)

// runTools lets the running compressors finish, and starts new ones on some rotated files.
func (n *neighbour) runTools() {
	n.w.t.Helper()
	n.finishTools()
	for _, name := range n.logFiles("") {
		parts := rotatedName.FindStringSubmatch(name)
		if parts == nil || n.random.IntN(6) > 0 {
			continue
		}
		c := &compressor{plainName: parts[1], input: name, output: parts[1], keepsInput: n.random.IntN(4) == 0}
		if slices.ContainsFunc(n.running, func(other *compressor) bool { return other.plainName == c.plainName }) {
			continue
		}
		if name == c.plainName {
			c.output += testutil.OneOf(n.random, ".gz", ".zst")
		}
		if err := n.startTool(c); !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
			testutil.Must(n.w.t, err)
		}
	}
}

func (n *neighbour) startTool(c *compressor) error {
	info, err := os.Stat(n.path(c.input))
	if err != nil {
		return err
	}
	data, err := checker.ReadFile(n.path(c.input))
	if err != nil {
		return err
	}
	switch c.output {
	case c.plainName + ".gz":
		data = testutil.Gzip(data)
	case c.plainName + ".zst":
		data = zstdEncoder.EncodeAll(data, nil)
	}
	c.file, err = os.OpenFile(n.path(c.output), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	written := testutil.OneOf(n.random, 0, len(data)/2, len(data))
	c.unwritten = data[written:]
	c.modTime = info.ModTime()
	n.running = append(n.running, c)
	_, err = c.file.Write(data[:written])
	return err
}

func (n *neighbour) finishTools() {
	t := n.w.t
	t.Helper()
	for _, c := range n.running {
		if found, err := os.Stat(n.path(c.output)); err != nil || !os.SameFile(found, testutil.Value(c.file.Stat())) {
			t.Fatalf("%s was removed or replaced while the neighbour was writing it (error: %v)", c.output, err)
		}
		_, err := c.file.Write(c.unwritten)
		testutil.Must(t, errors.Join(err, c.file.Close(), os.Chtimes(n.path(c.output), time.Time{}, c.modTime)))
		if !c.keepsInput {
			testutil.Must(t, os.RemoveAll(n.path(c.input))) // the collector may have compressed it meanwhile
		}
	}
	n.running = nil
}
