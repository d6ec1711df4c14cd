package logbraid

import (
	"io"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/ui/cli"
)

func TestCompletionOffersWhatFits(t *testing.T) {
	const (
		files   = ":0" // cobra's directives to the shell
		noFiles = ":4"
		levels  = "trace debug info warn error fatal panic "
	)
	for typed, want := range map[string]string{
		"logs --level ":         levels + noFiles,
		"errors -l ":            levels + noFiles,
		"run --alert-level=":    levels + noFiles,
		"level ":                levels + "reset " + noFiles,
		"query --job ":          "last previous " + noFiles,
		"logs --color ":         "always never auto " + noFiles,
		"collect --delivery ":   "direct stream " + noFiles,
		"collect --fsync ":      "never always " + noFiles,
		"logs --worker ":        noFiles,
		"query --by ":           noFiles,
		"stats ":                noFiles,
		"lo":                    "logs " + noFiles,
		"logs ":                 files,
		"logs --json ":          files,
		"logs --level warn ":    files,
		"logs --dir ":           files,
		"drain ":                files,
		"collect --nats-creds ": files,
		"run -- python3 ":       files,
	} {
		args := strings.Split("__completeNoDesc "+typed, " ")
		var out strings.Builder
		root := NewRoot(args...)
		root.SetOut(&out)
		root.SetErr(io.Discard)
		code := cli.Run(t.Context(), root, args)
		if got := strings.Join(strings.Fields(out.String()), " "); code != 0 || got != want {
			t.Errorf("%q: got %q and exit code %d, want %q", typed, got, code, want)
		}
	}
}
