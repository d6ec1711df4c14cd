package timeindex

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestIndexIsCompactedAcrossRestarts(t *testing.T) {
	const starts = 600
	dir, began := t.TempDir(), time.Date(2026, 11, 21, 0, 0, 0, 0, time.UTC)
	path := filepath.Join(dir, layout.DefaultLog)
	log, err := os.Create(path)
	testutil.Must(t, err)
	defer log.Close()
	testutil.Must(t, os.Mkdir(layout.StatePath(dir), 0o700))
	var ends []int64 // of each start's record
	var size int64
	for i := range starts {
		line := fmt.Appendf(nil, `{"time":"%s","level":"info","logger":"","msg":"m","app":"a","worker":"w","run":"R%09d","seq":1}`+"\n",
			began.Add(time.Duration(i)*time.Minute).Format(jsonline.TimeLayout), i)
		w := NewWriter(dir, layout.DefaultLog)
		if _, err := log.Write(line); err != nil {
			t.Fatal(err)
		}
		w.Observe(layout.Cursor{Generation: 1, Offset: size}, line)
		w.Flush()
		size += int64(len(line))
		ends = append(ends, size)
	}
	for _, since := range []int{1, starts / 2, starts} {
		zones, _ := LoadSkippable(dir, layout.DefaultLog, PeriodOf(began.Add(time.Duration(since)*time.Minute), time.Time{}), 0).SkippableZones(layout.File{Path: path})
		var skipped int64
		for _, z := range zones {
			skipped += z.To - z.From
		}
		if len(zones) > starts/2 || skipped > ends[since-1] || since == starts && skipped != size {
			t.Errorf("since start %d: %d zones skip %d bytes, and %d are older", since, len(zones), skipped, ends[since-1])
		}
	}
}

func TestMergeZones(t *testing.T) {
	zone := func(head uint32, from, to int64, newest string, worst int8) Zone {
		return Zone{Version: version, HeadHash: head, Bounds: Bounds{From: from, To: to, EndChecksum: uint32(to), NewestTime: newest}, MaxLevel: worst}
	}
	got := mergeZones([]Zone{
		zone(1, 0, 10, "b", 5), zone(2, 0, 10, "a", 0), zone(1, 10, 20, "a", 3), zone(2, 10, 20, "c", 3),
		zone(1, 15, 30, "d", 3), // crash recovery truncated the file
		zone(1, 40, 50, "e", 3), // a killed writer left a gap
		zone(1, 50, 50+zoneSize, "f", 3),
	})
	want := []Zone{zone(1, 0, 20, "b", 5), zone(2, 0, 20, "c", 0), zone(1, 15, 30, "d", 3), zone(1, 40, 50, "e", 3), zone(1, 50, 50+zoneSize, "f", 3)}
	if !slices.Equal(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}
