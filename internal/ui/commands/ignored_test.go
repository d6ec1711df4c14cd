//go:build unix

package commands

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestIgnoredFlagsGetANote(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	jobWithErrors(t, filepath.Join(dir, "logs"), "", "disk full")
	const replaced = "a is ignored: arguments replace --dir"
	for args, want := range map[string]string{
		"logs --dir a logs":                          replaced,
		"errors --dir a logs":                        replaced,
		"query --dir a logs":                         replaced,
		"fields --dir a logs":                        replaced,
		"jobs --dir a logs":                          replaced,
		"level debug --dir a --dir logs":             "a is ignored: level takes only the last --dir",
		"page --dir a --dir logs":                    "a is ignored: page takes",
		"otlp-env --dir a --dir logs":                "a is ignored: otlp-env takes",
		"join-token --dir a --dir logs":              "a is ignored: join-token takes",
		"otlp-env --token --endpoint x":              "--endpoint is ignored",
		"logs --nats-url-file url":                   "--nats-url-file is ignored",
		"logs --delivery stream":                     "--delivery is ignored",
		"stats --prefix other":                       "--prefix is ignored",
		"query --dir a?token=s3cr3t logs":            "is ignored",
		"query --dir http://u:s3cr3t@127.0.0.1 logs": "is ignored",
		"logs logs":                                  "",
		"logs --dir logs logs":                       "",
		"stats --dir a --dir logs":                   "",
		"level debug --dir logs --dir logs":          "",
	} {
		env := []string{"LOGBRAID_DIR=./logs", "LOGBRAID_PREFIX=logs"} // variables get no note
		_, _, stderr := runProgram(t, dir, env, strings.Fields(args)...)
		rightCount := strings.Count(stderr, "is ignored") == min(len(want), 1)
		if !rightCount || !strings.Contains(stderr, want) || strings.Contains(stderr, "s3cr3t") {
			t.Errorf("%s: got %q, want the note %q", args, stderr, want)
		}
	}
}

func TestRevokeNamesItsDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	master := testutil.Value(embedded.Start(t.Context(), embedded.Config{Dir: filepath.Join(dir, "b"), Listen: "127.0.0.1:0"}))
	testutil.Must(t, master.Close(t.Context()))
	code, _, stderr := runProgram(t, dir, nil, "join-token", "--revoke", "--dir", "a", "--dir", "b")
	if code != 0 || !strings.Contains(stderr, "a is ignored") || !strings.Contains(stderr, "tokens are revoked in b") {
		t.Errorf("got exit code %d and %q, want 0 and both directories", code, stderr)
	}
}

func TestLogsUsesAServerVariableOnlyWithoutALog(t *testing.T) {
	t.Parallel()
	server := harness.StartServer(t, harness.ServerSpec{})
	file := testutil.WriteFile(t, filepath.Join(t.TempDir(), "analyst"), server.URL)
	withLog := t.TempDir()
	jobWithErrors(t, filepath.Join(withLog, "logs"), "", "disk full")
	for _, variable := range []string{"LOGBRAID_NATS_URL=" + server.URL, "LOGBRAID_NATS_URL_FILE=" + file} {
		p := startProgram(t, t.TempDir(), []string{variable}, "logs", "-f")
		waitSubscribed(t, server.Connect(), "logs.shop.w1", func() bool { return p.Stdout() != "" })
		p.Kill()

		for dir, env := range map[string][]string{withLog: nil, t.TempDir(): {"LOGBRAID_DIR=" + filepath.Join(withLog, "logs")}} {
			code, stdout, stderr := runProgram(t, dir, append(env, variable), "logs")
			if code != 0 || !strings.Contains(stdout, "disk full") {
				t.Errorf("%s %s: got exit code %d, %q and %q, want the directory's records", variable, env, code, stdout, stderr)
			}
		}
		code, _, stderr := runProgram(t, t.TempDir(), []string{variable}, "logs", "--dir", "absent")
		if code != 1 || !strings.Contains(stderr, "absent") {
			t.Errorf("%s with --dir: got exit code %d and %q, want 1 and an error for that directory", variable, code, stderr)
		}
	}
}

func TestLogsOverNATSWithAURLFileOrADirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	server := harness.StartServer(t, harness.ServerSpec{})
	testutil.WriteFile(t, filepath.Join(dir, "url"), server.URL)
	for args, notes := range map[string]int{"logs --nats-url-file url": 0, "logs --dir a --nats-url " + server.URL: 1} {
		p := startProgram(t, dir, nil, strings.Fields(args)...)
		waitSubscribed(t, server.Connect(), "logs.shop.w1", func() bool { return p.Stdout() != "" })
		p.Kill()
		if strings.Count(p.Stderr(), "is ignored") != notes {
			t.Errorf("%s: got %q, want %d notes", args, p.Stderr(), notes)
		}
	}
}
