package destination

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// masterOn returns the directory of a master on m, and the variables that it gives a worker.
func masterOn(t *testing.T, m machine.Machine) (dir string, env []string) {
	dir = t.TempDir()
	state := filepath.Join(dir, statefile.DirName)
	testutil.Must(t, os.Mkdir(state, 0o700))
	holder := testutil.Value(json.Marshal(filesystem.LockHolder{ID: "1", Machine: m, OnNetworkFS: true}))
	testutil.WriteFile(t, filepath.Join(state, statefile.LockName), " a master\n"+string(holder))
	address := filepath.Join(state, "address")
	testutil.WriteFile(t, address+".lock", "")
	return dir, []string{"LOGBRAID_NATS_URL_FILE=" + address, "LOGBRAID_WORKER=w1"}
}

// listeningMaster returns the directory of a master that has issued a join token, and the variable with that token.
func listeningMaster(t *testing.T) (dir string, env []string) {
	dir = t.TempDir()
	keys := keysOf(dir)
	testutil.Must(t, keys.Issue(join.Token{Addresses: []string{"127.0.0.1:1"}, Prefix: "logs", Stream: "LOGS", App: "etl"}))
	return dir, []string{"LOGBRAID_JOIN=" + testutil.Value(keys.Token()).Encode()}
}

func TestDecision(t *testing.T) {
	dir := t.TempDir()
	wrapperDir, wrapper := masterOn(t, machine.This())
	remoteDir, remote := masterOn(t, machine.Machine{Boot: "another", Host: "node7"})
	tokenDir, token := listeningMaster(t)
	formerDir, formerToken := listeningMaster(t)
	testutil.Must(t, keysOf(formerDir).RemoveToken())
	var (
		url       = []string{"LOGBRAID_NATS_URL=nats://127.0.0.1:1"}
		noServer  = []string{"NATS_URL=nats://127.0.0.1:1", "LOGBRAID_JOIN= "}
		tokenFile = []string{"LOGBRAID_JOIN_FILE=" + keysOf(tokenDir).TokenFile()}
		both      = slices.Concat(url, token)
		listen    = slices.Concat(url, []string{"LOGBRAID_LISTEN=127.0.0.1:0"})
		goMaster  = slices.Concat(wrapper, []string{MasterPIDVariable + "=1"})
		noWorker  = slices.Concat(wrapper, []string{"LOGBRAID_WORKER="})
	)
	for _, c := range []struct {
		name    string
		env     []string
		request Request
		target  Target
		unused  string
	}{
		{"run", nil, Request{Entry: Run, Dir: dir}, Directory, ""},
		{"run, NATS_URL and a blank token", noServer, Request{Entry: Run, Dir: dir}, Directory, ""},
		{"run, URL", url, Request{Entry: Run, Dir: dir}, Server, ""},
		{"run, server flag", nil, Request{Entry: Run, Dir: dir, ServerFlag: true}, Server, ""},
		{"run, LOGBRAID_LISTEN", listen, Request{Entry: Run, Dir: dir}, Server, ""},
		{"run, own token", token, Request{Entry: Run, Dir: tokenDir}, Server, ""},
		{"run, wrapper", wrapper, Request{Entry: Run, Dir: dir}, Server, ""},
		{"run --dir, URL", url, Request{Entry: Run, Dir: dir, OwnLog: true}, Directory, "LOGBRAID_NATS_URL"},
		{"run --dir, token and URL", both, Request{Entry: Run, Dir: dir, OwnLog: true}, Directory, "LOGBRAID_JOIN"},
		{"run --dir, server flag", nil, Request{Entry: Run, Dir: dir, OwnLog: true, ServerFlag: true}, Directory, ""},
		{"run --dir, own token", token, Request{Entry: Run, Dir: tokenDir, OwnLog: true}, Directory, ""},
		{"run --dir, wrapper", wrapper, Request{Entry: Run, Dir: dir, OwnLog: true}, Directory, ""},
		{"run --dir of a remote master", remote, Request{Entry: Run, Dir: remoteDir, OwnLog: true}, Directory, "LOGBRAID_NATS_URL_FILE"},

		{"Main", nil, Request{Entry: Main, Dir: dir}, Directory, ""},
		{"Main, URL", url, Request{Entry: Main, Dir: dir}, Server, ""},
		{"Main, token", token, Request{Entry: Main, Dir: formerDir}, Server, ""},
		{"Main, own token", token, Request{Entry: Main, Dir: tokenDir}, Directory, ""},
		{"Main, own token of an earlier start", formerToken, Request{Entry: Main, Dir: formerDir}, Directory, "LOGBRAID_JOIN"},
		{"Main, LOGBRAID_LISTEN", listen, Request{Entry: Main, Dir: dir}, Directory, "LOGBRAID_NATS_URL"},
		{"Main, wrapper", wrapper, Request{Entry: Main, Dir: dir, DirIsDefault: true}, Wrapper, ""},
		{"Main, wrapper's directory", wrapper, Request{Entry: Main, Dir: wrapperDir}, Wrapper, ""},
		{"Main, wrapper and LOGBRAID_DIR", wrapper, Request{Entry: Main, Dir: dir}, Wrapper, "LOGBRAID_DIR"},
		{"Main, Go master", goMaster, Request{Entry: Main, Dir: dir, DirIsDefault: true}, Wrapper, ""},
		{"Main, only a master's address", noWorker, Request{Entry: Main, Dir: dir}, Server, ""},
		{"Main, remote master", remote, Request{Entry: Main, Dir: dir}, Server, ""},
		{"MainWith, token", token, Request{Entry: Main, Dir: dir, OwnLog: true}, Directory, "LOGBRAID_JOIN"},
		{"MainWith, wrapper", wrapper, Request{Entry: Main, Dir: dir, OwnLog: true}, Wrapper, "LOGBRAID_DIR"},
		{"MainWith, remote master", remote, Request{Entry: Main, Dir: dir, OwnLog: true}, Directory, "LOGBRAID_NATS_URL_FILE"},
		{"MainWith, remote master's directory", remote, Request{Entry: Main, Dir: remoteDir, OwnLog: true}, Server, ""},

		{"Start", nil, Request{Entry: Start, Dir: dir}, Directory, ""},
		{"Start, URL", url, Request{Entry: Start, Dir: dir}, Directory, "LOGBRAID_NATS_URL"},
		{"Start, wrapper", wrapper, Request{Entry: Start, Dir: dir}, Directory, ""},
		{"Start, wrapper's directory", wrapper, Request{Entry: Start, Dir: wrapperDir}, Wrapper, ""},
		{"Start by a command, wrapper's directory", wrapper, Request{Entry: Start, Dir: wrapperDir, OwnJob: true}, Directory, ""},
		{"Start, Go master's directory", goMaster, Request{Entry: Start, Dir: wrapperDir}, Directory, ""},
		{"Start, remote master's directory", remote, Request{Entry: Start, Dir: remoteDir}, Directory, "LOGBRAID_NATS_URL_FILE"},

		{"script", nil, Request{Entry: Script}, None, ""},
		{"script, token file", tokenFile, Request{Entry: Script}, Server, ""},
		{"script, LOGBRAID_LISTEN", listen, Request{Entry: Script}, Server, ""},
		{"script, Go master", goMaster, Request{Entry: Script}, Server, ""},
		{"dir=, token file", tokenFile, Request{Entry: Script, Dir: dir, OwnLog: true}, Directory, "LOGBRAID_JOIN_FILE"},
		{"dir=, own token file", tokenFile, Request{Entry: Script, Dir: tokenDir, OwnLog: true}, Directory, ""},
		{"dir=, remote master", remote, Request{Entry: Script, Dir: dir, OwnLog: true}, Directory, "LOGBRAID_NATS_URL_FILE"},
		{"dir= of a local master", goMaster, Request{Entry: Script, Dir: wrapperDir, OwnLog: true}, Directory, ""},
		{"dir= of a remote master", remote, Request{Entry: Script, Dir: remoteDir, OwnLog: true}, Server, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, variable := range c.env {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, value)
			}
			synctest.Test(t, func(t *testing.T) { // the clock stands still, so the remote master's lease cannot expire
				lock := filepath.Join(remoteDir, statefile.DirName, statefile.LockName)
				testutil.Must(t, os.Chtimes(lock, time.Now(), time.Now()))
				d := FromEnv(c.request)
				if unused := d.UnusedVarFromEnv(c.request.Dir); d.Target != c.target || unused != c.unused {
					t.Errorf("got %s with %q unused, want %s with %q", d.Target, unused, c.target, c.unused)
				}
				if d.Outer.HasDir(wrapperDir) != (c.target == Wrapper) {
					t.Errorf("got the outer master %+v for the target %s", d.Outer, c.target)
				}
			})
		})
	}
}

func TestNoticeFollowsTheCurrentToken(t *testing.T) {
	dir, _ := listeningMaster(t)
	t.Setenv("LOGBRAID_JOIN", testutil.Value(keysOf(dir).Token()).Encode())
	d := FromEnv(Request{Entry: Script, Dir: dir, OwnLog: true})
	if got := d.NoticeFromEnv(dir); got != "" {
		t.Errorf("while the master listens: got %q, want no notice", got)
	}
	testutil.Must(t, keysOf(dir).RemoveToken())
	if got, want := d.NoticeFromEnv(dir), "LOGBRAID_JOIN is not used: the log is written to "+dir; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
