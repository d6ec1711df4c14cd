//go:build unix

package master

import (
	"cmp"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// workerRows returns the rows of the section "Workers" that a flag sets for all workers alike.
func workerRows(t *testing.T) (rows []settings.Setting) {
	t.Helper()
	for _, section := range settings.Sections {
		for _, s := range section.Settings {
			if section.Title == "Workers" && s.FlagName() != "" && !s.PerWorker {
				rows = append(rows, s)
			}
		}
	}
	if len(rows) == 0 {
		t.Fatal("the table has no settings of workers")
	}
	return rows
}

// sampleValue returns a valid value that leaves the setting's field other than zero.
func sampleValue(t *testing.T, s settings.Setting) string {
	switch s.Kind {
	case "true|false":
		return "true"
	case "dir":
		return t.TempDir()
	}
	return cmp.Or(s.Example, s.Default)
}

// fieldOf returns the field of cfg that a variable sets.
func fieldOf(t *testing.T, cfg publisher.Config, variable string) any {
	t.Helper()
	for _, field := range reflect.VisibleFields(reflect.TypeOf(cfg)) {
		if field.Tag.Get("envconfig") == variable {
			return reflect.ValueOf(cfg).FieldByIndex(field.Index).Interface()
		}
	}
	t.Fatalf("publisher.Config has no field for %s", variable)
	return nil
}

func TestEveryWorkerSettingReachesTheCommand(t *testing.T) {
	t.Parallel()
	var args, variables []string
	for _, s := range workerRows(t) {
		value := sampleValue(t, s)
		args = append(args, "--"+s.FlagName()+"="+value)
		variables = append(variables, s.Variable+"="+value)
	}
	want, err := publisher.ConfigFromEnv(variables)
	testutil.Must(t, err)

	dir := t.TempDir()
	if code, _, stderr := run(t, dir, append(args, "--", "sh", "-c", "env >env")...); code != 0 {
		t.Fatalf("got exit code %d, want 0:\n%s", code, stderr)
	}
	environ := slices.DeleteFunc(strings.Split(testutil.ReadFile(t, filepath.Join(dir, "env")), "\n"), func(entry string) bool {
		return strings.HasPrefix(entry, "LOGBRAID_NATS_") // the master has ended
	})
	got, err := publisher.ConfigFromEnv(environ)
	testutil.Must(t, err)
	if strings.HasPrefix(got.BufferDir, want.BufferDir+string(os.PathSeparator)) {
		got.BufferDir = want.BufferDir // the master uses a subdirectory
	}
	for _, s := range workerRows(t) {
		if got, want := fieldOf(t, got, s.Variable), fieldOf(t, want, s.Variable); !reflect.DeepEqual(got, want) {
			t.Errorf("--%s: the command got %v, want %v", s.FlagName(), got, want)
		}
	}
}

// Run hides the flags that it refuses when it writes a log directory.
func TestRunOffersEveryWorkerSetting(t *testing.T) {
	fs := NewRunCommand().Flags()
	for _, s := range workerRows(t) {
		if flag := fs.Lookup(s.FlagName()); flag == nil || flag.Hidden {
			t.Errorf("run does not offer --%s", s.FlagName())
		}
	}
	if !fs.Lookup("worker").Hidden {
		t.Error("run offers --worker, although the master names its workers")
	}
}
