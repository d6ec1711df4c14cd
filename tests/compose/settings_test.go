//go:build linux

package compose

import (
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// What a shell exports for local jobs must not reach the containers.
func TestSettingsComeFromDotEnvWithoutThePrefix(t *testing.T) {
	long.Full(t)
	commands := composeCommands(t)
	if len(commands) == 0 {
		t.Skip("neither docker-compose nor the compose plugin of docker is installed")
	}
	names := []string{"ALERT", "ALERT_LEVEL", "STUCK_AFTER", "STREAM_KEEP"}
	var all string
	var exported []string
	for _, name := range names {
		all += name + "=my" + name + "\n"
		exported = append(exported, "LOGBRAID_"+name+"=local")
	}
	file := filepath.Join(t.TempDir(), ".env")
	check := func(compose []string, dir, settings string) {
		testutil.WriteFile(t, file, settings)
		config, err := execute(dir, exported, nil, slices.Concat(compose, []string{"--env-file", file, "config"})...)
		testutil.Must(t, err)
		for _, name := range names {
			want := "my" + name
			if settings == "" {
				want = ""
			}
			got := regexp.MustCompile(`LOGBRAID_` + name + `: ['"]?(\w*)`).FindStringSubmatch(config)
			if got == nil || got[1] != want {
				t.Errorf("%s in %s: got %q, want LOGBRAID_%s=%q", compose, dir, got, name, want)
			}
		}
	}
	for _, compose := range commands {
		for _, dir := range []string{"../..", "../../deploy/cluster"} {
			check(compose, dir, "")
			check(compose, dir, all)
		}
	}
}
