//go:build unix

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestHandlerErrorNamesTheFlagArgumentOrVariable(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", "import logbraid, sys\nlogbraid.setup_logging(dir='logs', handlers=sys.argv[1:])")
	// The first is refused with the settings, the second only when its file is opened.
	for _, url := range []string{"file://elsewhere/a.log", "file://logs/taken"} {
		for command, origin := range map[string]string{
			"logbraid run --handler $url -- true":                    "--handler",
			"logbraid collect --handler $url":                        "--handler",
			"LOGBRAID_HANDLERS=$url logbraid run -- true":            "LOGBRAID_HANDLERS",
			j.python("sys") + " main.py $url":                        "handlers",
			"LOGBRAID_HANDLERS=$url " + j.python("sys") + " main.py": "LOGBRAID_HANDLERS",
		} {
			_, stderr := j.shell("mkdir -p logs/taken; url=" + url + "; " + command + " || true")
			if want := " " + origin + `="` + url; !strings.Contains(stderr, want) {
				t.Errorf("%s: got %s, want %s in it", command, stderr, want)
			}
		}
	}
}

func TestOnlyFilesRepeatTheTaskOfADeath(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", "import logbraid, os\nlogbraid.setup_logging()\nwith logbraid.context(trial=41): os.kill(os.getpid(), 9)")
	j.shell("logbraid run --handler default:// --handler console://stdout -- " + j.python("sys") + " main.py >console || true")
	for command, repeats := range map[string]bool{
		"cat console": false, "logbraid logs": false, "logbraid logs --json": true, "cat logs/app.log": true,
	} {
		if text, _ := j.shell(command); !strings.Contains(text, "trial") || strings.Contains(text, "contexts") != repeats {
			t.Errorf("%s: want the trial, and contexts: %v; got:\n%s", command, repeats, text)
		}
	}
}
