package source

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The owners of partitions are stored by the stream's name, not by prefix.
func TestPartitionsOfAnotherPrefixNeedTheirOwnStream(t *testing.T) {
	_, nc := connect(t)
	take := func(prefix, stream string) error {
		s := newUnstartedStream(t, nc)
		s.Prefix = prefix
		s.Name = stream
		o := Options{StreamOptions: s.StreamOptions, Direct: true, Partitions: wire.Partitions{List: []int{0}, Total: 1}}
		p := newPartitionSource(o, s, NewDirect(nc, prefix, NewQueue(1<<20)))
		testutil.Value(p.prepare(testutil.Context(t)))
		testutil.Must(t, p.acquire(testutil.Context(t)))
		return p.waitErr
	}
	testutil.Must(t, take("logs", "LOGS@a"))
	const advice = "another LOGBRAID_PREFIX, set a LOGBRAID_STREAM other than LOGS "
	if err := take("audit", "LOGS@b"); err == nil || !strings.Contains(err.Error(), advice) {
		t.Errorf("got %v, want a wait with the advice %q", err, advice)
	}
	testutil.Must(t, take("audit", "AUDIT@b"))
}
