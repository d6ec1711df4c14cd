package natsconn

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestErrorsOmitMistypedSecrets(t *testing.T) {
	configs := []Config{
		{URL: "h", User: "u", PasswordFile: "hunter2"},
		{URL: "h", TokenFile: "ab/hunter2+x="},
		{URL: "h", NKey: "SUAhunter2"},
		{URL: "h", Creds: "-----BEGIN NATS USER JWT-----\nhunter2\n"},
		{URLFile: "nats://u:hunter2@h"},
	}
	for _, url := range []string{
		"nats://u:hunter2", "nats://u:hunter2.host:4222", "nats://u:hunter2,x@h", "nats://u:hunter2://x@h", "u:hunter2@nats://h",
		`"nats://u:hunter2@h"`, "nats://u:hunter2%zz@h", "nats://h?token=hunter2", "ws://u:12/hunter2@h", "nats:/u:hunter2@h", "nats://h hunter2",
	} {
		configs = append(configs, Config{URL: url})
	}
	for _, c := range configs {
		if err := Problems(c).Err(); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestSecretFilesWithByteOrderMark(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	for _, text := range []string{"\xef\xbb\xbfpw\r\n", "\xff\xfep\x00w\x00\r\x00\n\x00"} {
		testutil.WriteFile(t, file, text)
		if _, password := (config{Config{User: "u", PasswordFile: file}}).userInfo(); password != "pw" {
			t.Errorf("%q is read as %q", text, password)
		}
	}
}
