package listing

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const ours = "github.com/logbraid/logbraid/pkg/"

// packages are what a fragment may use without an import.
var packages = []string{
	"context", "errors", "fmt", "io", "log", "log/slog", "os", "os/exec", "runtime/debug", "time",
	"github.com/sirupsen/logrus", "go.uber.org/zap", "go.uber.org/zap/zapcore", "github.com/rs/zerolog",
	"github.com/kelseyhightower/envconfig", "github.com/m-mizutani/masq",
	ours + "collector", ours + "consumer", ours + "embedded", ours + "publisher", ours + "record",
}

// A Frame turns a fragment, which is a list of statements, into a program.
type Frame struct {
	Setup string // statements before a fragment that does not match Own
	Own   string // a regular expression for fragments that do their own setup
	Decls string // declarations that fragments can refer to
	Main  bool   // run fragments under embedded.Main, with its master as m
}

// program returns the source of a main package. A fragment becomes the body of a function that has ctx and returns an error.
// One that declares func main needs only its imports.
func (f Frame) program(code string) string {
	if regexp.MustCompile(`(?m)^package main$`).MatchString(code) {
		return code
	}
	if strings.HasPrefix(code, "func main()") {
		return withImports(code + f.Decls)
	}
	for _, name := range []string{"cfg", "err"} { // a fragment need not use these
		if regexp.MustCompile(`(?m)^` + name + `\s+:=`).MatchString(code) {
			code += "_ = " + name + "\n"
		}
	}
	code = "{\n" + code + "}\n"
	if !regexp.MustCompile(f.Own).MatchString(code) {
		code = f.Setup + "\n" + code
	}
	head := "func main() {\nif err := run(context.Background()); err != nil {\npanic(err)\n}\n}\n" +
		"func run(ctx context.Context) error {\n"
	if f.Main {
		head = "func main() { embedded.Main(run) }\nfunc run(ctx context.Context, m *embedded.Master) error {\n"
	}
	return withImports(head + code + "return nil\n}\n" + f.Decls)
}

func withImports(code string) string {
	bare := regexp.MustCompile(`//.*`).ReplaceAllString(code, "")
	source := "package main\n"
	for _, path := range packages {
		name := path[strings.LastIndex(path, "/")+1:]
		declared := regexp.MustCompile(`(?m)^\s*` + name + `\s+:=`).MatchString(bare) // log := pub.Logger("etl")
		if !declared && regexp.MustCompile(`\b`+name+`\.[A-Z]`).MatchString(bare) {
			source += fmt.Sprintf("import %q\n", path)
		}
	}
	return source + code
}

// Build compiles the Go blocks into one program named etl, since linking each by itself would take minutes. The program runs
// the block whose index is in the variable LISTING. Imports are resolved in the module of the calling test.
func (f Frame) Build(t testing.TB, blocks []Listing) string {
	t.Helper()
	dir, overlay := t.TempDir(), map[string]string{}
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		testutil.Must(t, os.WriteFile(path, []byte(text), 0o644))
		return path
	}
	here, err := exec.Command("go", "list", "-find").Output()
	if err != nil {
		t.Fatal("go list:", err)
	}
	var imports, cases string
	for i, b := range blocks {
		if b.Language != "go" {
			continue
		}
		name := fmt.Sprint("listing", i)
		source := strings.NewReplacer("package main\n", "package "+name+"\n", "func main()", "func Main()").Replace(f.program(b.Text))
		overlay["etl/"+name+"/main.go"] = write(name+".go", source)
		imports += fmt.Sprintf("import %q\n", strings.TrimSpace(string(here))+"/etl/"+name)
		cases += fmt.Sprintf("case \"%d\":\n%s.Main()\n", i, name)
	}
	overlay["etl/main.go"] = write("main.go", "package main\nimport \"os\"\n"+imports+"func main() {\nswitch os.Getenv(\"LISTING\") {\n"+cases+"}\n}\n")
	list, err := json.Marshal(map[string]any{"Replace": overlay})
	testutil.Must(t, err)
	program := filepath.Join(dir, "etl")
	cmd := exec.Command("go", "build", "-ldflags=-w", "-overlay", write("overlay.json", string(list)), "-o", program, "./etl")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0") // reuses the packages that go vet has compiled in CI
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}
