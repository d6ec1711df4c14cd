package ring

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Damage to any one byte of a counter must be detected. Its checksum is linear except for a carry, so changing byte j by d
// changes it by d*256^j*K, or one more. The test verifies for all d and j that this is never 0.
func TestCounterChecksumDetectsAnyByteChange(t *testing.T) {
	for j := range 6 {
		for d := 1; d < 256; d++ {
			for _, delta := range []uint64{uint64(d) << (8 * j), -(uint64(d) << (8 * j))} {
				if h := uint16(delta * 0x9E3779B97F4A7C15 >> 48); h == 0 || h == 0xffff {
					t.Errorf("byte %d, difference %#x: not found", j, d)
				}
			}
		}
	}
	if _, ok := unpackCounter(0); ok {
		t.Error("a page of zeros is valid")
	}
	for _, v := range []uint64{0, 1, 1<<48 - 1} {
		if got, ok := unpackCounter(packCounter(v)); !ok || got != v {
			t.Errorf("%d becomes %d, %v", v, got, ok)
		}
	}
}

// wrappedRing returns a ring that has wrapped around, with some records released and some dropped, and the records that it holds.
func wrappedRing(t *testing.T) (r *Ring, held map[uint64][]byte) {
	t.Helper()
	r, err := New(minCapacity, testID)
	testutil.Must(t, err)
	t.Cleanup(func() { _ = r.Close() })
	r.hasChecksums = true
	held = map[uint64][]byte{}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 60 {
		b := body(record.Info, 200+random.IntN(600), fmt.Sprint("message ", i))
		seq, err := r.Append(b, 100)
		if errors.Is(err, ErrFull) {
			_, batch, _ := r.PeekBatch(1<<20, 5)
			r.Release(batch.Last)
			for s := range held {
				if s <= batch.Last {
					delete(held, s)
				}
			}
			continue
		}
		testutil.Must(t, err)
		held[seq] = line(b, seq)
		if i%7 == 0 {
			if _, err := r.CountDrop(record.Debug, DropFull); err != nil {
				t.Fatal(err)
			}
		}
	}
	return r, held
}

// drainAll returns what a drainer sends: the lines of every batch, and the batch that closes the run.
func drainAll(t *testing.T, r *Ring) (lines map[uint64][]byte, end wire.Batch) {
	t.Helper()
	lines = map[uint64][]byte{}
	var prev wire.Batch
	for {
		p, b, ok := r.PeekBatch(1500, 100)
		if !ok {
			return lines, r.Seal()
		}
		b.CRC = wire.Checksum(p)
		if err := b.Check(p, wire.AppendTrailer(nil, testID)); err != nil {
			t.Fatalf("batch %+v: %v", b, err)
		}
		if prev.Count > 0 && (b.First <= prev.Last || b.Dropped < prev.Dropped || b.Last-b.Dropped < prev.Last-prev.Dropped) {
			t.Fatalf("batch %+v after %+v", b, prev)
		}
		prev = b
		for l := range bytes.Lines(p) {
			tail, ok := jsonline.ScanTrailer(l)
			if !ok {
				t.Fatalf("line %q", l)
			}
			lines[tail.Seq] = bytes.Clone(l)
		}
		r.Release(b.Last)
	}
}

// Whichever byte is damaged, no altered record is delivered, and the missing records are reported.
func TestLoadDetectsDamageAtEveryByte(t *testing.T) {
	r, held := wrappedRing(t)
	wantEnd := r.Seal()
	unreadable, damaged := 0, 0
	for at := range r.mem {
		if at > pageSize && at%long.Or(19, 1) != 0 {
			continue // damage only a sample of the records' bytes
		}
		for _, flip := range []byte{0x01, 0x80, 0xff}[at%3:] {
			mem := bytes.Clone(r.mem)
			mem[at] ^= flip
			o, n, err := load(bytes.NewReader(mem))
			if err != nil {
				if !errors.Is(err, ErrBadHeader) || at >= pageSize {
					t.Fatalf("byte %d ^ %#x: %v", at, flip, err)
				}
				unreadable++
				continue
			}
			lines, end := drainAll(t, o)
			_ = o.Close()
			for seq, got := range lines {
				if want := held[seq]; want == nil || !bytes.Equal(got, want) {
					t.Fatalf("byte %d ^ %#x: seq %d is %q, was %q", at, flip, seq, got, want)
				}
			}
			if len(held)-len(lines) != n || n > 1 || end != wantEnd {
				t.Fatalf("byte %d ^ %#x: %d of %d records, %d damaged, end %+v, was %+v", at, flip, len(lines), len(held), n, end, wantEnd)
			}
			damaged += n
		}
	}
	if unreadable < staticHeaderSize || damaged < len(r.data)/long.Or(40, 2) {
		t.Errorf("noticed %d times in the header and %d times in records", unreadable, damaged)
	}
}

func TestLoadHandlesTruncationAtAnyOffset(t *testing.T) {
	r, held := wrappedRing(t)
	for n := 0; n < len(r.mem); n += 97 {
		o, damaged, err := load(bytes.NewReader(r.mem[:n]))
		if n < staticHeaderSize+8*numCounters {
			if !errors.Is(err, ErrBadHeader) && (n > 0 || !errors.Is(err, ErrEmptyFile)) {
				t.Fatalf("cut to %d: %v", n, err)
			}
			continue
		}
		if err != nil {
			t.Fatalf("cut to %d: %v", n, err)
		}
		lines, _ := drainAll(t, o)
		_ = o.Close()
		for seq, got := range lines {
			if !bytes.Equal(got, held[seq]) {
				t.Fatalf("cut to %d: seq %d is %q", n, seq, got)
			}
		}
		if len(held)-len(lines) != damaged {
			t.Fatalf("cut to %d: %d of %d records, %d damaged", n, len(lines), len(held), damaged)
		}
	}
}

func createIn(t *testing.T, dir string) *Ring {
	t.Helper()
	r, err := Create(filepath.Join(dir, FileName(testID)), minCapacity, Owner{Identity: testID, SubjectPrefix: "logs"})
	testutil.Must(t, err)
	return r
}

func TestOpenLeftoverFailsWhileInUse(t *testing.T) {
	dir := t.TempDir()
	r := createIn(t, dir)
	path := r.Path()
	if _, _, err := OpenLeftover(path); !errors.Is(err, ErrInUse) {
		t.Fatalf("open with a living owner: %v", err)
	}
	info, _, err := Stat(path)
	if err != nil || info.Identity != testID || info.SubjectPrefix != "logs" || info.PID != os.Getpid() {
		t.Fatalf("glance: %+v, %v", info, err)
	}
	mustAppend(t, r, body(record.Warn, 0, "left behind"))
	testutil.Must(t, r.Close())
	if s := r.Stats(); s.Pending != 1 || s.LastSeq != 1 {
		t.Errorf("stats after close: %+v", s)
	}
	if _, err := r.Append([]byte("{"), 100); !errors.Is(err, ErrSealed) {
		t.Errorf("append after close: %v", err)
	}
	if r.FillPercent() != 0 {
		t.Errorf("fill after close: %d", r.FillPercent())
	}

	o, d, err := OpenLeftover(path)
	if err != nil || d != 0 {
		t.Fatalf("open: %v, %v", err, d)
	}
	if _, _, err := OpenLeftover(path); !errors.Is(err, ErrInUse) {
		t.Errorf("a second drainer: %v", err)
	}
	// What a drainer adds gets the next seq, and is not in the file.
	if seq := mustAppend(t, o, body(record.Fatal, 0, "crashed")); seq != 2 {
		t.Errorf("added record has seq %d", seq)
	}
	testutil.Must(t, o.Close())
	o, _, err = OpenLeftover(path)
	if err != nil {
		t.Fatalf("open after a drainer died: %v", err)
	}
	if s := o.Stats(); s.Pending != 1 {
		t.Errorf("the next drainer finds %+v", s)
	}
	testutil.Must(t, o.Remove())
	if _, _, err := OpenLeftover(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("open after removal: %v", err)
	}
}

// File systems allow names of up to 255 bytes.
func TestFileNameStaysWithin255Bytes(t *testing.T) {
	for _, worker := range []string{"w3", strings.Repeat("w", 255), strings.Repeat("\xff", 255), ""} {
		name := FileName(record.Identity{App: "etl", Worker: worker, Run: wire.NewRunID()})
		if len(name)+len(damagedSuffix) > 255 || strings.ContainsAny(name, "/\x00") {
			t.Errorf("worker of %d bytes: %s", len(worker), name)
		}
	}
}

// A drainer that opened the file before another removed it must not send it again.
func TestOpenLeftoverDetectsRemovalBeforeLock(t *testing.T) {
	dir := t.TempDir()
	r := createIn(t, dir)
	path := r.Path()
	f, err := filesystem.OpenFile(path, os.O_RDWR, 0)
	testutil.Must(t, err)
	defer func() { _ = f.Close() }()
	testutil.Must(t, r.Remove())
	if _, _, err := openLeftover(f, path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("open: %v", err)
	}
}

func TestUnreadableFileIsQuarantined(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, FileName(testID))
	testutil.Must(t, os.WriteFile(path, bytes.Repeat([]byte("garbage "), 10_000), 0o600))
	if _, _, err := OpenLeftover(path); !errors.Is(err, ErrBadHeader) {
		t.Fatalf("open: %v", err)
	}
	if _, _, err := Stat(path); !errors.Is(err, ErrBadHeader) {
		t.Fatalf("glance: %v", err)
	}
	name, err := Quarantine(path)
	testutil.Must(t, err)
	if _, err := os.Stat(name); err != nil || filepath.Ext(name) == Suffix {
		t.Errorf("set aside as %s: %v", name, err)
	}
}

// Files of versions 2 and 3 are read. A file of a later version is left in place.
func TestLoadReadsOlderVersionsAndRejectsNewer(t *testing.T) {
	r, held := wrappedRing(t)
	end := r.Seal()
	header := func(version uint16, change func(static []byte)) []byte {
		mem := bytes.Clone(r.mem)
		change(mem[:staticHeaderSize])
		binary.LittleEndian.PutUint16(mem[6:], version)
		binary.LittleEndian.PutUint32(mem[staticHeaderSize-4:], crc32.Checksum(mem[:staticHeaderSize-4], castagnoli))
		return mem
	}
	old := header(2, func(static []byte) {
		lengths, names := bytes.Clone(static[28:36]), bytes.Clone(static[namesOffset:staticHeaderSize-8])
		copy(static[24:], bytes.Clone(static[16:28])) // created, process id
		copy(static[36:], lengths)
		copy(static[44:], names)
	})
	clear(old[staticHeaderSize+8 : staticHeaderSize+8*counterTail]) // unused counters
	o, damaged, err := load(bytes.NewReader(old))
	if err != nil || damaged != 0 {
		t.Fatalf("version 2: %d damaged, %v", damaged, err)
	}
	defer func() { _ = o.Close() }()
	if i := o.Info(); i.Identity != testID || i.PID != os.Getpid() || !i.Created.Equal(r.Info().Created) || i.Secret != testID.Run {
		t.Errorf("version 2: %+v", i)
	}
	if lines, got := drainAll(t, o); len(lines) != len(held) || got != end {
		t.Errorf("version 2: %d of %d records, end %+v", len(lines), len(held), got)
	}
	for form, change := range map[string]func([]byte){
		"with fields":    func([]byte) {},
		"without fields": func(static []byte) { copy(static[namesOffset-2:], static[namesOffset:staticHeaderSize-4]) },
	} {
		o, damaged, err := load(bytes.NewReader(header(3, change)))
		if err != nil || damaged != 0 {
			t.Fatalf("version 3 %s: %d damaged, %v", form, damaged, err)
		}
		if lines, _ := drainAll(t, o); len(lines) != len(held) || o.Info().Identity != testID || o.Info().Secret != r.Info().Secret {
			t.Errorf("version 3 %s: %d of %d records, %+v", form, len(lines), len(held), o.Info())
		}
		_ = o.Close()
	}
	if _, _, err := load(bytes.NewReader(header(versionUnlimited+1, func([]byte) {}))); !errors.Is(err, ErrVersion) {
		t.Errorf("a later version: %v", err)
	}
}

func TestSymlinkIsNotFollowed(t *testing.T) {
	dir := t.TempDir()
	r := createIn(t, dir)
	path := r.Path()
	testutil.Must(t, r.Close())
	link := filepath.Join(dir, "w-0000000000"+Suffix)
	testutil.Must(t, os.Symlink(path, link))
	if _, _, err := OpenLeftover(link); err == nil {
		t.Error("a symlink was opened")
	}
}

func FuzzLoad(f *testing.F) {
	r, err := New(minCapacity, testID)
	testutil.Must(f, err)
	r.hasChecksums = true
	for i := range 5 {
		if _, err := r.Append(body(record.Info, 100, fmt.Sprint(i)), 100); err != nil {
			f.Fatal(err)
		}
	}
	f.Add(0, []byte("x"))
	f.Add(staticHeaderSize, []byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff})
	f.Add(pageSize+8, []byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, at int, patch []byte) {
		mem := bytes.Clone(r.mem)
		if at < 0 || at >= len(mem) {
			return
		}
		copy(mem[at:], patch)
		o, _, err := load(bytes.NewReader(mem))
		if err != nil {
			return
		}
		defer func() { _ = o.Close() }()
		for {
			_, b, ok := o.PeekBatch(1000, 10)
			if !ok {
				break
			}
			if o.Release(b.Last) == 0 {
				t.Fatal("nothing released")
			}
		}
		if _, err := o.Append(body(record.Fatal, 0, "crashed"), 100); err != nil {
			t.Fatal(err)
		}
	})
}

// The checksums computed while appending equal those that isIntact computes from the file.
func TestChecksumCoversEntireLine(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	r := createIn(t, t.TempDir())
	defer func() { _ = r.Remove() }()
	for n := range 600 {
		body := make([]byte, n)
		for i := range body {
			body[i] = byte(random.Uint32())
		}
		r.dropped = random.Uint64() >> random.IntN(64) / 2
		seq := mustAppend(t, r, body)
		ordinal := r.counter(counterHead)
		if !r.isIntact(r.segment, ordinal) {
			t.Fatalf("body of %d bytes, seq %d: not what the whole makes", n, seq)
		}
		s := r.slotOf(ordinal)
		r.data[s.off+random.Uint32N(s.len)] ^= 1
		if r.isIntact(r.segment, ordinal) {
			t.Fatalf("body of %d bytes, seq %d: a damaged line passes", n, seq)
		}
		r.Release(seq)
	}
}

func TestInUseProbeDoesNotBlockOpenLeftover(t *testing.T) {
	f := FileStatus{Path: filepath.Join(t.TempDir(), FileName(testID))}
	r, err := Create(f.Path, minCapacity, Owner{Identity: testID})
	testutil.Must(t, err)
	_, err = r.Append(body(record.Info, 200, "the end"), 100)
	if !f.InUse() {
		t.Error("a living owner is not seen")
	}
	if err := errors.Join(err, r.Close()); err != nil || f.InUse() {
		t.Fatalf("%v, or the file has an owner after Close", err)
	}
	if lines, err := f.ReadPending(); err != nil || len(lines) != 1 {
		t.Errorf("Peek: %q, %v", lines, err)
	}

	var stop atomic.Bool
	var poller sync.WaitGroup
	defer poller.Wait()
	defer stop.Store(true)
	poller.Go(func() {
		for !stop.Load() {
			f.InUse()
		}
	})
	for range 100 {
		leftover, _, err := OpenLeftover(f.Path)
		testutil.Must(t, err)
		_ = leftover.Close()
	}
}
