package collector

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestHandlerErrorNamesItsOrigin(t *testing.T) {
	const good, bad = "console://stderr", "file://elsewhere/a.log"
	for _, tt := range []struct {
		variable, flag string
		cfg            Config
		want           string
	}{
		{"", "", Config{Handlers: []string{bad}}, "Config.Handlers"},
		{good, "", Config{Handlers: []string{good, bad}}, "Config.Handlers"},
		{bad, "", Config{Handlers: []string{good, bad}}, "LOGBRAID_HANDLERS"},
		{bad, "--handler", Config{Handlers: []string{bad}}, "--handler"},
	} {
		t.Setenv("LOGBRAID_HANDLERS", tt.variable)
		tt.cfg.Dir = t.TempDir()
		tt.cfg.options().HandlersOrigin = tt.flag
		if err := tt.cfg.Validate(); err == nil || !strings.HasPrefix(err.Error(), tt.want+`="`+bad) {
			t.Errorf("variable %q, handlers %q: got %v, want an error about %s", tt.variable, tt.cfg.Handlers, err, tt.want)
		}
	}
}

func TestFileThatCannotBeOpenedNamesItsOrigin(t *testing.T) {
	for want, named := range map[string]bool{"Config.Handlers=": true, "default handler=": false} {
		cfg := Config{Dir: t.TempDir()}
		path := filepath.Join(cfg.Dir, "app.log")
		testutil.Must(t, os.Mkdir(path, 0o755))
		if named {
			cfg.Handlers = []string{"file://" + filepath.ToSlash(path)}
		}
		if _, err := Start(testutil.Context(t), cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %s", err, want)
		}
	}
}
