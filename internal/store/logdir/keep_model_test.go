//go:build unix

package logdir

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestKeepHoldsUnderRandomUse runs random handlers at random rates, with restarts and kills.
func TestKeepHoldsUnderRandomUse(t *testing.T) {
	long.Costly(t)
	seeds := uint64(6)
	if long.Wanted() {
		seeds = 60
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			m := newKeepModel(t, seed)
			for steps := 0; steps < 20 || m.history.Base.RetiredUpTo[mainLog] < 3; steps += 4 {
				if steps > 400 {
					t.Fatal("retention deletes nothing")
				}
				for range 4 {
					m.step()
				}
				m.checkSize()
				m.checkRecords()
			}
		})
	}
}

const (
	mainLog   = "app.jsonl"
	perLogger = "by/{logger}.jsonl"
	ownLimits = "own.log" // Keep does not cover it
)

// A keepModel knows every record that was committed.
type keepModel struct {
	*fixture
	rand     *rand.Rand
	keep     Keep
	handlers map[string]FileOptions
	loggers  int
	records  []keepRecord // by seq-1
	foreign  map[string]string
	killIn   int // how many more calls the process survives; 0: all
}

type keepRecord struct {
	Time   time.Time `json:"time"`
	Level  string    `json:"level"`
	Logger string    `json:"logger"`
	Msg    string    `json:"msg"`
	App    string    `json:"app"`
	Worker string    `json:"worker"`
	Run    string    `json:"run"`
	Seq    uint64    `json:"seq"`
}

func newKeepModel(t *testing.T, seed uint64) *keepModel {
	m := &keepModel{rand: rand.New(rand.NewPCG(seed, 0))}
	m.keep = []Keep{{Size: 48 << 10}, {Age: time.Hour}, {Age: time.Hour, Size: 64 << 10}}[seed%3]
	m.loggers = 1 + m.rand.IntN(12)
	paths := slices.DeleteFunc([]string{"app.log", "copy.log", perLogger}, func(string) bool { return m.rand.IntN(3) == 0 })
	m.handlers = map[string]FileOptions{ownLimits: {RotateSize: 64 << 10, KeepFiles: 1000}}
	for _, path := range append(paths, mainLog) {
		compression := []layout.Compression{layout.Zstd, layout.NoCompression}[m.rand.IntN(2)]
		m.handlers[path] = m.keep.Cover(FileOptions{Compression: compression}, len(paths)+1)
	}
	m.fixture = newFixture(t, Options{Sync: SyncNever, Keep: m.keep, MainLog: mainLog, Retention: m.handlers})
	m.now = m.now.AddDate(50, 0, 0)
	m.foreign = map[string]string{
		"notes.txt": "mine\n", "app.jsonl.saved": line("x", 1), "app.log.bak": "a copy\n", "former.log.000001": "a former handler's\n",
		"by/other.jsonl": `{"price":1}` + "\n", "by/other.jsonl.000001": `{"price":0}` + "\n", "by/copy.jsonl": jsonOf("db"),
	}
	m.must(os.Mkdir(m.absPath("by"), 0o700))
	for name, text := range m.foreign {
		m.putFile(name, text, 1000*time.Hour)
	}
	m.addHandlers()
	return m
}

// addHandlers does what a collector does after Open.
func (m *keepModel) addHandlers() {
	m.root = mortalRoot{m.root, m}
	var list []layout.FileHandler
	for _, path := range slices.Sorted(maps.Keys(m.handlers)) {
		list = append(list, layout.FileHandler{Path: path, JSON: true, Main: path == mainLog, HasRetention: true})
		if path == perLogger {
			m.AddTemplate(LogTemplate{Path: path, Options: m.handlers[path], MayOwn: func(string) bool { return true }, OnExpired: func(string) {}})
		} else {
			testutil.Value(m.OpenFile(path, m.handlers[path]))
		}
	}
	m.must(m.SaveHandlers(list))
}

func (m *keepModel) step() {
	defer func() {
		if cause := recover(); cause == (killed{}) {
			m.closeHandles()
			m.release()
			m.restart()
		} else if cause != nil {
			panic(cause)
		}
	}()
	switch m.rand.IntN(12) {
	case 0:
		m.must(m.MaintainAll())
		m.must(m.Close())
		m.restart()
	case 1, 2:
		m.killIn = 1 + m.rand.IntN(60)
		for {
			m.commit()
		}
	case 3, 4:
		for range m.rand.IntN(30) {
			m.now = m.now.Add(time.Minute)
			m.must(m.Maintain())
		}
	default:
		for range m.rand.IntN(20) {
			m.commit()
			m.checkSize()
		}
	}
}

func (m *keepModel) restart() {
	m.open()
	for _, name := range m.names() {
		if info := testutil.Value(os.Stat(m.absPath(name))); m.foreign[name] == "" && info.ModTime().Year() != m.now.Year() {
			m.must(os.Chtimes(m.absPath(name), m.now, m.now)) // recovery has truncated it, at the real time
		}
	}
	m.records = m.records[:m.Runs()["r"].LastSeq]
	m.addHandlers()
	m.must(m.Maintain())
}

// commit writes up to a 64th of the size. The names of the loggers come and go.
func (m *keepModel) commit() {
	m.now = m.now.Add(time.Second)
	for range 1 + m.rand.IntN(3) {
		seq := uint64(len(m.records) + 1)
		logger := fmt.Sprint("l", int(seq/200)+m.rand.IntN(m.loggers))
		msg := fmt.Sprintf("%x %x %x", m.rand.Uint64(), m.rand.Uint64(), m.rand.Uint64())
		r := keepRecord{m.now.UTC(), "info", logger, msg, "x", "w", "r", seq}
		m.records = append(m.records, r)
		for _, path := range slices.Sorted(maps.Keys(m.handlers)) {
			testutil.Value(m.OpenFile(r.logOf(path), m.handlers[path])).Append(append(testutil.Value(json.Marshal(r)), '\n'))
		}
	}
	m.must(m.Commit(Commit{Runs: []RunWithID{{ID: "r", Run: Run{Subject: "logs.x.w", LastSeq: uint64(len(m.records))}}}}))
	m.must(m.Maintain())
}

func (r keepRecord) logOf(handler string) string {
	if handler == perLogger {
		return "by/" + r.Logger + ".jsonl"
	}
	return handler
}

// size returns the bytes of the files that Keep covers.
func (m *keepModel) size() (total int64) {
	for _, name := range m.names() {
		info := testutil.Value(os.Stat(m.absPath(name)))
		if m.foreign[name] == "" && layout.ActiveNameOf(name) != ownLimits && !info.IsDir() {
			total += info.Size()
		}
	}
	return total
}

func (m *keepModel) checkSize() {
	if m.keep.Size == 0 {
		return
	}
	if size := m.size(); size > m.keep.Size+m.keep.Size/10 {
		m.t.Fatalf("got %d bytes, want at most a tenth more than %d: %v", size, m.keep.Size, m.names())
	}
}

// checkRecords checks that each log has the end of its records, and has lost the others for a reason.
func (m *keepModel) checkRecords() {
	written := map[string][]keepRecord{}
	for _, r := range m.records {
		for path := range m.handlers {
			written[r.logOf(path)] = append(written[r.logOf(path)], r)
		}
	}
	isFull := m.keep.Size > 0 && m.history.Base.TimeCoverage.ExpiredUpTo > 0
	for name, all := range written {
		got := m.read(name)
		if len(got) > len(all) || !slices.Equal(got, all[len(all)-len(got):]) {
			m.t.Fatalf("%s has %d records, which are not the last of its %d", name, len(got), len(all))
		}
		deleted := all[:len(all)-len(got)]
		switch {
		case name == ownLimits && len(deleted) > 0:
			m.t.Fatalf("%s has lost %d records to a limit that does not cover it", name, len(deleted))
		case name != ownLimits && m.keep.Age > 0 && len(got) > 0 && m.now.Sub(got[0].Time) > m.keep.Age+m.keep.Age/10:
			m.t.Fatalf("%s has a record that is %v old", name, m.now.Sub(got[0].Time))
		case !isFull && len(deleted) > 0 && m.now.Sub(deleted[len(deleted)-1].Time) <= m.keep.Age:
			m.t.Fatalf("%s has lost a record that is %v old", name, m.now.Sub(deleted[len(deleted)-1].Time))
		case m.keep.Age == 0 && len(deleted) > 0 && m.size() < m.keep.Size/2:
			m.t.Fatalf("%s has lost records, and only %d bytes are left", name, m.size())
		}
	}
	for name, text := range m.foreign {
		m.expectBytes(name, text)
	}
	if i := slices.IndexFunc(m.events, func(e Event) bool { return e.Kind != RetentionSkipped }); i >= 0 || !m.Intact() {
		m.t.Fatalf("got the events %v and Intact() = %v, want a complete log", m.events, m.Intact())
	}
}

func (m *keepModel) read(name string) (records []keepRecord) {
	files := testutil.Value(layout.ListRotated(m.absPath(name)))
	for _, f := range append(files, layout.File{Path: m.absPath(name)}) {
		stored, err := os.ReadFile(f.Path)
		m.must(filesystem.IgnoreMissing(err))
		text := testutil.Value(layout.Decompress(bytes.NewReader(stored)))
		for line := range bytes.Lines(testutil.Value(io.ReadAll(text))) {
			var r keepRecord
			m.must(json.Unmarshal(line, &r))
			records = append(records, r)
		}
		m.must(text.Close())
	}
	return records
}

type killed struct{}

// A mortalRoot ends the model's process before a call that changes a file. It gives written files the model's time.
type mortalRoot struct {
	filesystem.Root
	model *keepModel
}

func (m *keepModel) mayDie() {
	if m.killIn > 0 {
		m.killIn--
		if m.killIn == 0 {
			panic(killed{})
		}
	}
}

func (r mortalRoot) Remove(name string) error {
	r.model.mayDie()
	return r.Root.Remove(name)
}

func (r mortalRoot) Rename(from, to string) error {
	r.model.mayDie()
	return r.Root.Rename(from, to)
}

func (r mortalRoot) Sync(name string) error {
	r.model.mayDie()
	return r.Root.Sync(name)
}

func (r mortalRoot) Open(name string, flag int) (filesystem.Handle, error) {
	h, err := r.Root.Open(name, flag)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(r.model.dirPath, name)
	if info, err := h.Stat(); err == nil && info.ModTime.Year() != r.model.now.Year() && flag&os.O_CREATE != 0 {
		r.model.must(os.Chtimes(path, r.model.now, r.model.now)) // it is new
	}
	return mortalHandle{h, r.model, path}, nil
}

type mortalHandle struct {
	filesystem.Handle
	model *keepModel
	path  string
}

func (h mortalHandle) Write(p []byte) (int, error) {
	if filepath.Ext(h.path) != ".tmp" { // the panic would leave the file open
		h.model.mayDie()
	}
	n, err := h.Handle.Write(p)
	_ = os.Chtimes(h.path, h.model.now, h.model.now) // the journal's temporary name is gone
	return n, err
}
