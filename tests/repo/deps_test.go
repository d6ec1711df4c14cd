//go:build unix

package repo

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const ours = "github.com/logbraid/logbraid/"

type goPackage struct {
	ImportPath                               string
	Imports, Deps, TestImports, XTestImports []string
}

// packages returns the packages of the module by import path.
var packages = sync.OnceValue(func() map[string]goPackage {
	cmd := exec.Command("go", "list", "-json=ImportPath,Imports,Deps,TestImports,XTestImports", "./...")
	cmd.Dir, cmd.Stderr = "../..", os.Stderr
	all := map[string]goPackage{}
	for list := json.NewDecoder(bytes.NewReader(testutil.Value(cmd.Output()))); list.More(); {
		var p goPackage
		if err := list.Decode(&p); err != nil {
			panic(err)
		}
		all[p.ImportPath] = p
	}
	return all
})

// What each of our packages must not link. A worker must not carry a server; publisher, collector and consumer never import each other.
func TestForbiddenImports(t *testing.T) {
	forbidden := map[string][]string{
		"internal/format/jsonline": {"github.com/", "golang.org/x/"},
		"pkg/record":               {"github.com/nats-io/", "github.com/sirupsen/", "github.com/klauspost/", "golang.org/x/", ours + "internal/codec/encode"},
		"internal/format/wire":     {"github.com/nats-io/", "github.com/sirupsen/", "github.com/klauspost/", "golang.org/x/", ours + "pkg/publisher", ours + "pkg/collector"},
		"pkg/publisher":            {"github.com/nats-io/nats-server", "github.com/spf13/cobra", "github.com/prometheus/", ours + "pkg/collector", ours + "pkg/consumer", ours + "pkg/embedded", ours + "internal/handler/otlp", "google.golang.org/"},
		"pkg/collector":            {"github.com/nats-io/nats-server", "github.com/spf13/cobra", "github.com/prometheus/", "google.golang.org/grpc", ours + "pkg/publisher", ours + "pkg/consumer", ours + "pkg/embedded"},
		"pkg/consumer": {"github.com/nats-io/nats-server", "github.com/spf13/cobra", "github.com/prometheus/", "github.com/sirupsen/",
			ours + "pkg/publisher", ours + "pkg/collector", ours + "pkg/embedded", ours + "internal/store/logdir"},
		"pkg/embedded":          {"github.com/spf13/cobra", "github.com/prometheus/", ours + "cmd/"},
		"tests/lib/checker":     {ours + "pkg/", ours + "internal/"},
		"tests/lib/testutil":    {"github.com/"},
		"internal/store/ring":   {"github.com/nats-io/", "github.com/sirupsen/"},
		"internal/store/logdir": {"github.com/nats-io/", "github.com/sirupsen/"},
	}
	for pkg, prefixes := range forbidden {
		deps := packages()[ours+pkg].Deps
		if len(deps) < 10 {
			t.Fatalf("%s: only %d packages listed", pkg, len(deps))
		}
		for _, dep := range deps {
			for _, prefix := range prefixes {
				if strings.HasPrefix(dep, prefix) {
					t.Errorf("%s links %s", pkg, dep)
				}
			}
		}
	}
}
