//go:build unix

package frontends

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// worker puts a fragment into the first program of the guide to Go loggers.
var worker = listing.Frame{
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
	sh := listing.Shell{T: t, Env: []string{path}, Mask: listing.Varying(`run=\S+`)}
	sh.RunGo(listing.Read(t, "../../docs/guides/go-loggers.md").All(), worker, "logbraid run -- ./etl")
}

// TestGuidesCompile builds all the Go code of docs/guides.
func TestGuidesCompile(t *testing.T) {
	pages, err := filepath.Glob("../../docs/guides/*.md")
	if err != nil || len(pages) < 2 {
		t.Fatal(pages, err)
	}
	var all []listing.Listing
	for _, page := range pages {
		all = append(all, listing.Read(t, page).All()...)
	}
	frame := worker
	frame.Decls += `var m *embedded.Master
func collect(context.Context, *consumer.Consumer) ([]record.Record, error) { return nil, nil }
func insert([]record.Record) error { return nil }
`
	frame.Build(t, slices.DeleteFunc(all, func(b listing.Listing) bool {
		needsSDK := strings.Contains(b.Text, "SpanContextFromContext") // tests/opentelemetry builds and runs it
		return b.Language != "go" || needsSDK || isExcerpt(t, b.Text)
	}))
}

// isExcerpt reports whether code is part of a program in docs/examples, and so is compiled there.
func isExcerpt(t *testing.T, code string) bool {
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	programs, _ := filepath.Glob("../../docs/examples/*/*.go")
	nested, _ := filepath.Glob("../../docs/examples/*/*/*.go")
	return slices.ContainsFunc(append(programs, nested...), func(path string) bool {
		source := testutil.ReadFile(t, path)
		return strings.Contains(words(source), words(code))
	})
}
