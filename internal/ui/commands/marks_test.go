//go:build unix

package commands

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// wantRun runs the program in dir, and matches its stdout followed by its stderr.
func wantRun(t *testing.T, dir, args string, wantCode int, pattern string) {
	t.Helper()
	code, stdout, stderr := runProgram(t, dir, nil, strings.Fields(args)...)
	if code != wantCode || !regexp.MustCompile(pattern).MatchString(strings.TrimSpace(stdout+"\n"+stderr)) {
		t.Errorf("%s: got exit code %d and\n%s%s\nwant %d and %s", args, code, stdout, stderr, wantCode, pattern)
	}
}

// groupsByText returns the result of "errors --json".
func groupsByText(t *testing.T, dir string, args ...string) map[string]groups.Group {
	t.Helper()
	_, stdout, _ := runProgram(t, dir, nil, append([]string{"errors", "--json"}, args...)...)
	var list []groups.Group
	testutil.Must(t, json.Unmarshal([]byte(stdout), &list))
	all := map[string]groups.Group{}
	for _, g := range list {
		all[g.Text] = g
	}
	return all
}

func TestErrorsShowsMarksLocallyAndByURL(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	jobWithErrors(t, dir+"/logs", "", "disk full", "no route", "bad price", "unmarked")
	before := groupsByText(t, dir)
	disk, route, price := before["disk full"].ID, before["no route"].ID, before["bad price"].ID
	wantRun(t, dir, "mute", 0, `^no group is muted$`)
	wantRun(t, dir, "mute "+disk+" --for 2h", 0, `^muted `+disk+` \(error\) until .*Z: ERROR orders disk full$`)
	wantRun(t, dir, "mute "+route+" --for forever", 0, `^muted .* forever: `)
	wantRun(t, dir, "mute", 0, `^id +app +levels +until +what\n`+disk+` +etl +error +20\S+Z +ERROR orders disk full\n`+route+` .* forever .*$`)
	wantRun(t, dir, "resolve "+route, 0, `^resolved `+route+`: ERROR orders no route$`)
	wantRun(t, dir, "resolve "+price, 0, `^resolved `)
	wantRun(t, dir, "mute --json", 0, `^\[\n  \{"id": "`+disk+`", "app": "etl", .*\}\n\]$`)
	jobWithErrors(t, dir+"/logs", "", "bad price", "disk full")

	served := testutil.Value(page.ServeDirs(t.Context(), page.ListenConfig{Address: "127.0.0.1:0"}, []string{dir + "/logs"}))
	defer served.Close()
	for _, log := range []string{"logs", "logs/app.jsonl", served.URL} {
		wantRun(t, dir, "errors "+log, 0, `^count.*\n2 .* \[muted until .*Z\] ERROR orders disk full\n2 .* \[back\] ERROR orders bad price\n`+
			`1 .*  ERROR orders unmarked\n1 .* \[resolved\] ERROR orders no route$`)
		after := groupsByText(t, dir, log)
		for text, want := range map[string]string{"disk full": "muted", "no route": "resolved", "bad price": "back", "unmarked": ""} {
			if got := after[text].Mark.State; got != want {
				t.Errorf("%s in %s is marked %q, want %q", text, log, got, want)
			}
		}
	}
	wantRun(t, dir, "errors "+price, 0, `\[back\] ERROR`)
	wantRun(t, dir, "mute "+disk+" --for 1h --dir "+served.URL, 2, `token only reads`)

	testutil.WriteFile(t, layout.StatePath(dir+"/logs", layout.MarksFile), `{"version":1,"marks":[{`)
	for _, log := range []string{"logs", served.URL} {
		wantRun(t, dir, "errors "+log, 0, `^[^\[]*no group is muted or resolved: .*marks.json is damaged`)
	}
	wantRun(t, dir, "mute", 1, `no group is muted: .*marks.json is damaged`)
	wantRun(t, dir, "mute "+disk+" --for 1d", 0, `^muted .*\n.*earlier mutes and resolves are lost`)
}

func TestMuteAndResolveRefuseBadInput(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	jobWithErrors(t, dir+"/logs", "", "disk full")
	id := groupsByText(t, dir)["disk full"].ID
	testutil.Must(t, os.Mkdir(dir+"/copy", 0o700))
	testutil.WriteFile(t, dir+"/copy/app.jsonl", testutil.ReadFile(t, dir+"/logs/app.jsonl"))
	wantRun(t, dir, "mute "+id, 2, `how long`)
	wantRun(t, dir, "mute --for 2h", 2, `give a group's ID`)
	wantRun(t, dir, "mute "+id+" --for 2", 2, `not a duration.*forever`)
	wantRun(t, dir, "mute "+id+" --for -1h", 2, `must be positive`)
	wantRun(t, dir, "unmute "+id, 2, `did you mean .*resolve`)
	wantRun(t, dir, "mute etl --for 2h", 2, `silent apps cannot be muted`)
	wantRun(t, dir, "mute 000000 --for 2h", 1, `no group 000000`)
	wantRun(t, dir, "resolve 000000", 1, `no group 000000`)
	wantRun(t, dir, "resolve "+id+" --dir nowhere", 1, `nowhere`)
	wantRun(t, dir, "resolve "+id+" --dir logs --dir copy", 1, `copy has no \.logbraid`)
	if entries, err := marks.Load(dir + "/logs"); len(entries) > 0 || err != nil {
		t.Errorf("got the marks %v and %v, want none", entries, err)
	}
}

func TestMutesOfGroupsThatHaveChanged(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	var logins []string
	for name := range strings.FieldsSeq("alice bob carol dave erin frank grace heidi") {
		logins = append(logins, "login of "+name+" refused")
	}
	jobWithErrors(t, dir+"/logs", "", logins[0])
	alice := groupsByText(t, dir)[logins[0]].ID
	wantRun(t, dir, "mute "+alice+" --for forever", 0, `alice`)
	jobWithErrors(t, dir+"/logs", "", logins...)
	merged := groupsByText(t, dir)["login of * refused"].ID
	wantRun(t, dir, "errors", 0, merged+`  ERROR`)
	wantRun(t, dir, "mute", 0, merged+` can alert: .* the mute of `+alice)
	wantRun(t, dir, "mute "+alice+" --for forever", 0, `^muted `+merged+`.*\n.*`+alice+` is now part of group `+merged)

	testutil.Must(t, os.Truncate(dir+"/logs/app.jsonl", 0))
	wantRun(t, dir, "mute", 0, `what\n`+merged+` .*no longer in the log\)$`)
	wantRun(t, dir, "resolve "+merged, 0, `^resolved `)
	wantRun(t, dir, "mute", 0, `^no group is muted$`)
}

// Each command is killed once another one has ended, so the kills fall at many points of their work.
func TestKilledCommandsLoseNoOtherMute(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	var messages []string
	for n := range 6 {
		messages = append(messages, "failed"+strings.Repeat(" again", n))
	}
	jobWithErrors(t, dir+"/logs", "", messages...)
	all := groupsByText(t, dir)
	victim := all[messages[0]].ID
	var want []string
	for _, msg := range messages[1:] {
		want = append(want, all[msg].ID)
		survivor := startProgram(t, dir, nil, "mute", all[msg].ID, "--for", "forever")
		killed := []*harness.Process{startProgram(t, dir, nil, "resolve", victim), startProgram(t, dir, nil, "resolve", victim)}
		survivor.WaitOK()
		for _, p := range killed {
			p.Kill()
		}
	}
	var got []string
	for _, e := range testutil.Value(marks.Load(dir + "/logs")) {
		if e.ID != victim {
			got = append(got, e.ID)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the mutes %v, want %v", got, want)
	}
}

func TestMarksOfAnotherUsersLog(t *testing.T) {
	long.Costly(t)
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	const owner, colleague, group = 65534, 65533, 65534
	dir := testutil.PublicTempDir(t)
	logs, program := filepath.Join(dir, "logs"), filepath.Join(dir, "collector")
	testutil.WriteExecutable(t, program, testutil.ReadFile(t, testutil.Value(os.Executable())))
	testutil.Must(t, os.Mkdir(logs, 0o750))
	testutil.Must(t, os.Chown(logs, owner, group))
	jobWithErrors(t, logs, "", "disk full")
	testutil.Must(t, os.Chmod(logs+"/app.jsonl", 0o640))
	id := groupsByText(t, dir)["disk full"].ID
	want := func(user uint32, args, pattern string) {
		t.Helper()
		c := exec.Command("sh", "-c", `umask 077; "$0" `+args+`; echo "code $?"`, program)
		c.Dir, c.Env = dir, []string{asProgram + "=1"}
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: group}}
		if out, err := c.CombinedOutput(); !regexp.MustCompile(pattern).Match(out) {
			t.Errorf("%s as user %d: got %v and\n%swant %s", args, user, err, out, pattern)
		}
	}
	mute := fmt.Sprintf("mute %s --for 2h", id)
	want(0, mute, `code 0`)
	want(owner, "errors", `\[muted`)
	want(owner, "resolve "+id, `code 0`)
	want(colleague, mute, `as the collector's user, or with sudo\ncode 1`)
	want(colleague, "mute", `as the collector's user, or with sudo\ncode 1`)
	want(colleague, "errors", `  ERROR orders disk full\ncode 0`)

	testutil.Must(t, os.Chmod(layout.StatePath(logs), 0o770))
	testutil.Must(t, os.Remove(layout.StatePath(logs, layout.MarksLockFile)))
	want(colleague, mute, `code 0`)
	want(owner, "errors", `\[muted`)
	want(owner, "resolve "+id, `code 0`)
}
