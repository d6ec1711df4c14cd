package cli

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestFlagsReachTheSettings(t *testing.T) {
	type config struct {
		Dir      string   `envconfig:"LOGBRAID_DIR"`
		Handlers []string `envconfig:"LOGBRAID_HANDLERS"`
		Token    string   `envconfig:"LOGBRAID_NATS_TOKEN"`
		FSync    string   `envconfig:"LOGBRAID_FSYNC"`
	}
	fs := pflag.NewFlagSet("test", pflag.ContinueOnError)
	AddSettingFlags(fs, new(config))
	testutil.Must(t, fs.Parse([]string{"-d", "first", "--dir=second", "--handler", "json://my logs/a.jsonl", "--handler", "console://"}))
	c := config{FSync: "before"}
	testutil.Must(t, settings.Load(settings.Source{Environ: []string{"LOGBRAID_DIR=env"}, FlagValues: FlagLookup(fs)}, &c).JoinProblems())
	if c.Dir != "second" || !slices.Equal(c.Handlers, []string{"json://my logs/a.jsonl", "console://"}) || c.FSync != "before" {
		t.Errorf("%+v", c)
	}
	if fs.Lookup("nats-token") != nil {
		t.Error("a secret has a flag, which every user of the machine can read")
	}
}

func TestFormatCount(t *testing.T) {
	for n, want := range map[uint64]string{0: "0", 999: "999", 1000: "1,000", 1234567: "1,234,567", 100000: "100,000"} {
		if got := text.FormatCount(n); got != want {
			t.Errorf("Count(%d) = %q, want %q", n, got, want)
		}
	}
}

// An error's text does not decide whether it is a usage error.
func TestUsageErrors(t *testing.T) {
	for _, c := range []struct {
		args, want string
		code       int
	}{
		{"none x", `unexpected argument "x"; usage: tool none`, ExitUsage},
		{"one", "wrong number of arguments; usage: tool one", ExitUsage},
		{"none --verbos", "unknown flag: --verbos; did you mean --verbose?\n", ExitUsage},
		{"none -x", "unknown shorthand flag: 'x' in -x\n", ExitUsage},
		{"one x", "tool: open my arg(s): no such file\n", ExitFailure},
	} {
		fail := func(*cobra.Command, []string) error { return errors.New("open my arg(s): no such file") }
		root := &cobra.Command{Use: "tool"}
		root.PersistentFlags().Bool("verbose", false, "")
		root.AddCommand(&cobra.Command{Use: "none", Args: NoArgs, RunE: fail}, &cobra.Command{Use: "one", Args: ExactArgs(1), RunE: fail})
		var stderr strings.Builder
		root.SetErr(&stderr)
		if code := Run(t.Context(), root, strings.Fields(c.args)); code != c.code || !strings.Contains(stderr.String(), c.want) {
			t.Errorf("%s: exit status %d, %q", c.args, code, &stderr)
		}
	}
}
