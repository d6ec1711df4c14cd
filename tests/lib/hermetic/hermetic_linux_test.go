package hermetic

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestMain(m *testing.M) { Run(m.Run) }

const scenario = "HERMETIC_SCENARIO"

// rerun returns a command that runs the shell line setup, and then the calling test in a new run of this binary.
func rerun(t *testing.T, setup, name string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", setup+`; exec "$0" -test.run="^$1\$"`, os.Args[0], t.Name())
	cmd.Env = append(os.Environ(), markVariable+"=", scenario+"="+name)
	return cmd
}

func TestChildrenGetCleanEnvSignalsAndUmask(t *testing.T) {
	if os.Getenv(scenario) != "" {
		child := exec.Command("sh", "-c", `umask; grep SigIgn /proc/self/status; echo "[$LOGBRAID_LEVELS$_LOGBRAID_X$NATS_URL$CDPATH$OTHER]"`)
		child.Stdout = os.Stdout
		if err := child.Run(); err != nil {
			t.Fatal(err)
		}
		return
	}
	setup := `trap '' HUP INT QUIT PIPE TSTP TTIN TTOU; umask 077; export LOGBRAID_LEVELS=warn _LOGBRAID_X=1 NATS_URL=x CDPATH=. OTHER=kept`
	out, err := rerun(t, setup, "child").Output()
	// Signals from 32 on belong to the C library.
	got := strings.Fields(string(out))
	if err != nil || len(got) < 4 || got[0] != "0022" || !slices.Contains([]string{"00000000", "80000000"}, got[2][8:]) || got[3] != "[kept]" {
		t.Errorf("%v:\n%s", err, out)
	}
}

func TestStateDirectoryIsTemporary(t *testing.T) {
	if os.Getenv(scenario) != "" {
		dir := os.Getenv(stateVariable)
		fmt.Println(dir, os.WriteFile(dir+"/left", nil, 0o600))
		return
	}
	tmp := t.TempDir()
	cmd := rerun(t, "export XDG_STATE_HOME=/x", "child")
	cmd.Env = append(cmd.Env, "TMPDIR="+tmp)
	out, err := cmd.Output()
	if err != nil || !strings.HasPrefix(string(out), tmp+"/") || !strings.Contains(string(out), "<nil>") {
		t.Errorf("got %q and %v, want a writable directory below %s", out, err, tmp)
	}
	if left, _ := os.ReadDir(tmp); len(left) > 0 {
		t.Errorf("the tests have left %v", left)
	}
}

func TestOnlyMissingLocalesAreUnset(t *testing.T) {
	if os.Getenv(scenario) != "" {
		fmt.Printf("[%s,%s,%s]\n", os.Getenv("LANG"), os.Getenv("LC_TIME"), os.Getenv("LC_ALL"))
		return
	}
	if exec.Command("getconf", "GNU_LIBC_VERSION").Run() != nil {
		t.Skip("needs glibc: musl accepts any locale")
	}
	for setup, want := range map[string]string{
		"LANG=xx_XX.UTF-8 LC_TIME=POSIX": "[,POSIX,]",
		"LANG=POSIX LC_TIME=xx_XX.UTF-8": "[POSIX,,]",
		"LC_ALL=xx_XX.UTF-8":             "[,,]",
	} {
		out, err := rerun(t, "unset LC_TIME; export "+setup, "child").Output()
		if err != nil || !strings.HasPrefix(string(out), want) {
			t.Errorf("%s: got %q and %v, want %s", setup, out, err, want)
		}
	}
}

func TestNoProcessIsLeft(t *testing.T) {
	if name := os.Getenv(scenario); name != "" {
		leaveOrphan(t, name)
		return
	}
	for _, name := range []string{"pass", "fail", "panic", "kill"} {
		cmd := rerun(t, ":", name)
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		cmd.Stdout = w
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		w.Close()
		out := bufio.NewReader(r)
		if line, err := out.ReadString('\n'); line != "started\n" {
			t.Fatalf("%s: %q, %v", name, line, err)
		}
		if name == "kill" {
			cmd.Process.Kill()
		}
		// The orphan holds the pipe, so the output ends only when it does.
		if rest, _ := io.ReadAll(out); strings.Contains(string(rest), "survived") {
			t.Errorf("%s: %s", name, rest)
		}
		if err := cmd.Wait(); (err == nil) != (name == "pass") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// leaveOrphan starts a process in a session of its own that outlives its parent, then ends the test as named.
func leaveOrphan(t *testing.T, name string) {
	cmd := exec.Command("sh", "-c", `exec 3>&1; x=$(setsid sh -c 'exec >&3; sleep 120; echo survived' &)`)
	cmd.Env, cmd.Stdout = append(os.Environ(), Env(t)), os.Stdout
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}
	fmt.Println("started")
	switch name {
	case "fail":
		t.Fail()
	case "panic":
		go panic("as on a timeout")
		fallthrough
	case "kill":
		_ = exec.Command("sleep", "120").Run()
	}
}
