package consumer

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// file returns another file of the directory, which consumers read by its name.
func (l fileLog) file(name string) fileLog {
	return fileLog{t: l.t, dir: filepath.Join(l.dir, name), path: filepath.Join(l.dir, name)}
}

func (l fileLog) setMain(name string) {
	testutil.Must(l.t, os.MkdirAll(layout.StatePath(l.dir), 0o700))
	handlers := []layout.FileHandler{{Path: name, JSON: true, Main: true}, {Path: "{logger}.jsonl", JSON: true}}
	testutil.Must(l.t, layout.WriteHandlers(l.dir, handlers))
}

// downgradeCheckpoint leaves the checkpoint "d" without the optional keys of version 1.
func (l fileLog) downgradeCheckpoint() {
	path := layout.StatePath(l.dir, layout.ConsumersDir, "d.json")
	var saved map[string]json.RawMessage
	testutil.Must(l.t, json.Unmarshal(testutil.Value(os.ReadFile(path)), &saved))
	for _, key := range []string{"file", "main", "job"} {
		delete(saved, key)
	}
	testutil.WriteFile(l.t, path, string(testutil.Value(json.Marshal(saved))))
}

func TestDurableNameKeepsPositionForEachFile(t *testing.T) {
	durable := Config{Durable: "d"}
	for name, change := range map[string]func(l, orders fileLog){
		"unchanged":       func(_, _ fileLog) {},
		"earlier release": func(l, _ fileLog) { l.downgradeCheckpoint() },
		"other main log":  func(l, _ fileLog) { l.setMain("all.jsonl") },
		"amid a rotation": func(l, orders fileLog) {
			testutil.Must(l.t, os.Rename(orders.path, layout.RotatedName(orders.path, 1)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFileLog(t)
			l.setMain(layout.DefaultLog)
			orders, payments := l.file("orders.jsonl"), l.file("payments.jsonl")
			orders.write("A", 1, 3)
			payments.write("A", 2, 4)
			orders.expect(durable, "A1 A3")
			change(l, orders)
			payments.expect(durable, "A2 A4")
			orders.write("A", 6)
			payments.write("A", 5)
			orders.expect(durable, "A6")

			renamed := l.file("paid.jsonl")
			testutil.Must(t, os.Rename(payments.path, renamed.path))
			renamed.expect(durable, "A5")
		})
	}
}

func TestNewFileDoesNotInheritPositionOfDeletedFile(t *testing.T) {
	l, durable := newFileLog(t), Config{Durable: "d"}
	orders, payments := l.file("orders.jsonl"), l.file("payments.jsonl")
	orders.write("A", 2)
	payments.write("A", 1)
	orders.expect(durable, "A2")
	testutil.Must(t, os.Remove(orders.path))
	payments.expect(durable, "A1")
}

func TestDirectoryAndMainLogSharePosition(t *testing.T) {
	l, durable := newFileLog(t), Config{Durable: "d"}
	early := l.start(Config{Durable: "d", Follow: true})
	l.write("A", 1, 2)
	describeNext(t.Context(), early, 2)
	testutil.Must(t, early.Close())
	l.file(layout.DefaultLog).expect(durable, "A2")
	l.write("A", 3)
	l.expect(durable, "A3")

	l.file("all.jsonl").write("A", 1, 2, 3, 4)
	testutil.Must(t, os.Remove(l.path))
	l.setMain("all.jsonl")
	l.expect(durable, "A4")
}
