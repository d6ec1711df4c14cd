package frontends

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// packages are what the fragments in docs/guides may name.
var packages = map[string]string{
	"context": "context", "errors": "errors", "exec": "os/exec", "fmt": "fmt", "io": "io", "log": "log", "os": "os",
	"slog": "log/slog", "time": "time", "debug": "runtime/debug",
	"logrus": "github.com/sirupsen/logrus", "zap": "go.uber.org/zap", "zapcore": "go.uber.org/zap/zapcore", "zerolog": "github.com/rs/zerolog",
	"collector": "github.com/logbraid/logbraid/pkg/collector",
	"consumer":  "github.com/logbraid/logbraid/pkg/consumer",
	"embedded":  "github.com/logbraid/logbraid/pkg/embedded",
	"publisher": "github.com/logbraid/logbraid/pkg/publisher",
	"record":    "github.com/logbraid/logbraid/pkg/record",
}

// around is what a fragment can refer to.
const around = `package fragments

import (
	"context"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/record"
)

var m *embedded.Master

func traceID(context.Context) string { return "" }

func collect(context.Context, *consumer.Consumer) ([]record.Record, error) { return nil, nil }

func insert([]record.Record) error { return nil }
`

// TestHowToCompiles builds all the Go code of docs/guides.
func TestHowToCompiles(t *testing.T) {
	pages, err := filepath.Glob("../../docs/guides/*.md")
	if err != nil || len(pages) < 2 {
		t.Fatal(pages, err)
	}
	dir := t.TempDir()
	overlay := map[string]string{}
	add := func(name, source string) {
		real := filepath.Join(dir, fmt.Sprintf("%d.go", len(overlay)))
		if err := os.WriteFile(real, []byte(source), 0o644); err != nil {
			t.Fatal(err)
		}
		here, err := filepath.Abs(filepath.Join("fragments", name+".go"))
		if err != nil {
			t.Fatal(err)
		}
		overlay[here] = real
	}
	add("around", around)
	block := regexp.MustCompile("(?ms)^```go\n(.*?)^```")
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for i, m := range block.FindAllSubmatch(text, -1) {
			if inExample(t, m[1]) {
				continue
			}
			name := fmt.Sprintf("%s_%d", strings.ReplaceAll(strings.TrimSuffix(filepath.Base(page), ".md"), "-", "_"), i+1)
			add(name, fragment(name, string(m[1])))
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": overlay})
	if err != nil {
		t.Fatal(err)
	}
	list := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(list, text, 0o644); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("go", "build", "-overlay", list, "./fragments")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0") // as go vet has compiled what they import, in CI
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// fragment makes a function of statements that use ctx and pub, or make a pub of their own.
func fragment(name, body string) string {
	var imports []string
	code := regexp.MustCompile(`//.*`).ReplaceAllString(body, "")
	for short, path := range packages {
		declared := regexp.MustCompile(`(?m)^\s*` + short + `\s+:=`).MatchString(code) // log := pub.Logger("etl")
		if !declared && regexp.MustCompile(`\b`+short+`\.[A-Z]`).MatchString(code) {
			imports = append(imports, fmt.Sprintf("\t%s %q\n", short, path))
		}
	}
	slices.Sort(imports)
	given := "ctx context.Context, pub *publisher.Publisher"
	if strings.Contains(body, "pub, err :=") {
		given = "ctx context.Context"
	}
	for _, need := range []string{"context", "publisher"} {
		line := fmt.Sprintf("\t%s %q\n", need, packages[need])
		if !slices.Contains(imports, line) && strings.Contains(given, need+".") {
			imports = append(imports, line)
		}
	}
	// What a fragment declares last it need not use.
	for _, declared := range []string{"cfg", "err"} {
		if regexp.MustCompile(`(?m)^` + declared + `\s+:=`).MatchString(body) {
			body += "_ = " + declared + "\n"
		}
	}
	body += "return nil\n"
	return "package fragments\n\nimport (\n" + strings.Join(imports, "") + ")\n\nfunc " + name + "(" + given + ") error {\n" + body + "}\n"
}

// inExample reports whether code is an excerpt of a program in docs/examples, and so is compiled there.
func inExample(t *testing.T, code []byte) bool {
	words := func(b []byte) string { return strings.Join(strings.Fields(string(b)), " ") }
	programs, _ := filepath.Glob("../../docs/examples/*/*.go")
	return slices.ContainsFunc(programs, func(path string) bool {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Contains(words(source), words(code))
	})
}
