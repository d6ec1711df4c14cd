//go:build unix

package frontends

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/harness"
	"github.com/logbraid/logbraid/tests/listings"
)

// worker puts a fragment into the first program of the guide to Go loggers.
var worker = listings.Frame{
	Own: `pub, err :=|publisher\.Main`,
	Setup: `pub, err := publisher.FromEnv()
if err != nil {
	return err
}
defer pub.Close(ctx)
slog.SetDefault(slog.New(pub.SlogHandler()))`,
	Decls: `func traceID(context.Context) string { return "4bf92f3577b34da6a3ce929d0e0e4736" }
`,
}

func TestLoggersGuide(t *testing.T) {
	path := "PATH=" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH")
	sh := listings.Shell{T: t, Env: []string{path}}
	sh.RunGo(listings.Read(t, "../../docs/guides/go-loggers.md"), worker, "logbraid run -- ./etl")
}

// TestGuidesCompile builds all the Go code of docs/guides.
func TestGuidesCompile(t *testing.T) {
	pages, err := filepath.Glob("../../docs/guides/*.md")
	if err != nil || len(pages) < 2 {
		t.Fatal(pages, err)
	}
	var all []listings.Block
	for _, page := range pages {
		all = append(all, listings.Read(t, page)...)
	}
	frame := worker
	frame.Decls += `var m *embedded.Master
func collect(context.Context, *consumer.Consumer) ([]record.Record, error) { return nil, nil }
func insert([]record.Record) error { return nil }
`
	frame.Build(t, slices.DeleteFunc(all, func(b listings.Block) bool { return b.Lang != "go" || isExcerpt(t, b.Text) }))
}

// isExcerpt reports whether code is part of a program in docs/examples, and so is compiled there.
func isExcerpt(t *testing.T, code string) bool {
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	programs, _ := filepath.Glob("../../docs/examples/*/*.go")
	return slices.ContainsFunc(programs, func(path string) bool {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Contains(words(string(source)), words(code))
	})
}
