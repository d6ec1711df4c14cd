package natsconn

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const secret = "s3cr3t"

func TestProblemsReportsInvalidSettings(t *testing.T) {
	empty := write(t, "empty", " \n")
	garbage := write(t, "garbage", "neither key nor certificate "+secret)
	account, _ := nkeys.CreateAccount()
	seed, _ := account.Seed()
	accountSeed := write(t, "account.nk", string(seed))
	missing := filepath.Join(t.TempDir(), "missing")

	const url = "nats://127.0.0.1:4222"
	for _, tt := range []struct {
		name    string
		cfg     Config
		setting string
		reason  string
	}{
		{"scheme", Config{URL: "http://127.0.0.1"}, "LOGBRAID_NATS_URL", "scheme"},
		{"no host", Config{URL: "nats://"}, "LOGBRAID_NATS_URL", "no host"},
		{"only commas", Config{URL: " , "}, "LOGBRAID_NATS_URL", "names no server"},
		{"path", Config{URL: url + "/x"}, "LOGBRAID_NATS_URL", "after the host"},
		{"port", Config{URL: "nats://127.0.0.1:port"}, "LOGBRAID_NATS_URL", "not a URL"},
		{"bad escape", Config{URL: "nats://u:" + secret + "%zz@h"}, "LOGBRAID_NATS_URL", "%XX"},
		{"unescaped slash", Config{URL: "nats://u:" + secret + "/x@h"}, "LOGBRAID_NATS_URL", "not a URL"},
		{"mixed", Config{URL: "nats://a,ws://b"}, "LOGBRAID_NATS_URL", "WebSocket"},
		{"different credentials", Config{URL: "nats://u:" + secret + "@a,nats://v:" + secret + "@b"}, "LOGBRAID_NATS_URL", "different credentials"},
		{"credentials for one only", Config{URL: "nats://a,nats://v:" + secret + "@b"}, "LOGBRAID_NATS_URL", "different credentials"},
		{"url file missing", Config{URLFile: missing}, "LOGBRAID_NATS_URL_FILE", "open: "},
		{"url file garbage", Config{URL: url, URLFile: garbage}, "LOGBRAID_NATS_URL_FILE", "not a URL"},
		{"token file missing", Config{URL: url, TokenFile: missing}, "LOGBRAID_NATS_TOKEN_FILE", "open: "},
		{"token file empty", Config{URL: url, TokenFile: empty}, "LOGBRAID_NATS_TOKEN_FILE", "empty"},
		{"token file is a directory", Config{URL: url, TokenFile: t.TempDir()}, "LOGBRAID_NATS_TOKEN_FILE", "read: "},
		{"creds", Config{URL: url, Creds: garbage}, "LOGBRAID_NATS_CREDS", "holds no nkey seed"},
		{"nkey", Config{URL: url, NKey: garbage}, "LOGBRAID_NATS_NKEY", "no nkey seed"},
		{"account nkey", Config{URL: url, NKey: accountSeed}, "LOGBRAID_NATS_NKEY", "not a user's"},
		{"two credentials", Config{URL: url, Token: secret, User: "u", Password: secret}, "LOGBRAID_NATS_TOKEN", "more than one"},
		{"credential and URL", Config{URL: "nats://" + secret + "@h", Token: secret}, "LOGBRAID_NATS_TOKEN", "more than one"},
		{"password alone", Config{URL: url, Password: secret}, "LOGBRAID_NATS_USER", "not set"},
		{"user alone", Config{URL: url, User: "u"}, "LOGBRAID_NATS_PASSWORD", "not set"},
		{"two passwords", Config{URL: url, User: "u", Password: secret, PasswordFile: garbage}, "LOGBRAID_NATS_PASSWORD", "keep one"},
		{"certificate alone", Config{URL: url, Cert: garbage}, "LOGBRAID_NATS_KEY", "not set"},
		{"key alone", Config{URL: url, Key: garbage}, "LOGBRAID_NATS_CERT", "not set"},
		{"certificate", Config{URL: url, Cert: garbage, Key: garbage}, "LOGBRAID_NATS_CERT", "PEM"},
		{"authority", Config{URL: url, CA: garbage}, "LOGBRAID_NATS_CA", "no PEM certificate"},
		{"inbox", Config{URL: url, Inbox: "_INBOX.>"}, "LOGBRAID_NATS_INBOX", "prefix"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := Problems(tt.cfg)
			if len(got) != 1 || got[0].Setting != tt.setting || !strings.Contains(got[0].Reason, tt.reason) {
				t.Errorf("problems %v, want one with %s about %q", got, tt.setting, tt.reason)
			}
			if err := Problems(tt.cfg).Err(); err == nil || strings.Contains(err.Error(), secret) {
				t.Errorf("error %v", err)
			}
			if nc, err := Connect(tt.cfg, discardLogger, Hooks{}); err == nil {
				nc.Close()
				t.Error("Connect accepts it")
			}
		})
	}

	all := Config{URL: "http://h", Token: secret, Password: secret, CA: garbage, Inbox: "*"}
	if got := Problems(all); len(got) != 4 {
		t.Errorf("of four problems these are told: %v", got)
	}
	for _, good := range []Config{{}, {URL: url}, {URL: "localhost"}, {URL: "[::1]:4222"}, {URL: "nats://a:1, b:2,tls://c"}, {URL: "wss://h"}} {
		if got := Problems(good); got != nil {
			t.Errorf("%+v: %v", good, got)
		}
	}
}

func TestRedact(t *testing.T) {
	for text, want := range map[string]string{
		"nats://h:4222":                 "nats://h:4222",
		"nats://u:p@h":                  "nats://xxxxx@h",
		"nats://tok@h":                  "nats://xxxxx@h",
		"u:p@h":                         "xxxxx@h",
		"nats://u:p@h1,nats://u:p@h2":   "nats://xxxxx@h1,nats://xxxxx@h2",
		"nats://u:p,q/r@s@h1,tls://h2":  "nats://xxxxx@h1,tls://h2",
		"nats://u:p@h1,u:p@h2":          "nats://xxxxx@h1,xxxxx@h2",
		"nats://u:p%zz@h":               "nats://xxxxx@h",
		"":                              "",
		"nats://u:s3cr3t@a,u:s3cr3t2@b": "nats://xxxxx@b",
	} {
		if got := Redact(text); got != want {
			t.Errorf("Redact(%q) = %q, want %q", text, got, want)
		}
	}
}

// The whole credential becomes the mask, and all other text that is shown comes from after it.
func FuzzRedact(f *testing.F) {
	f.Add("nats://user:", "@host,nats://host2", "p,a://s@s")
	f.Add("user:", "host", "p@ss,word")
	f.Add("user:", "host", "nats") // also occurs in the scheme
	f.Add("@", "host2", "host1,")
	f.Fuzz(func(t *testing.T, before, after, password string) {
		credential := before + password
		urls := "nats://" + credential + "@" + after
		if _, err := parseServers(urls); err == nil && strings.Contains(credential, ",") {
			return // a valid list such as u:p@a,u:p@b, in which the text before the comma is a host
		}
		got := Redact(urls)
		rest, ok := strings.CutPrefix(got, "nats://"+secretMask+"@")
		if !ok {
			t.Fatalf("Redact(%q) = %q, want the mask in place of the credential", urls, got)
		}
		for shown := range strings.SplitSeq(rest, secretMask) {
			if !strings.Contains(after, shown) {
				t.Errorf("Redact(%q) = %q, want only text of %q after the mask", urls, got, after)
			}
		}
	})
}

// The diagnostics log reports a failure once, and never contains the credential.
func TestDiagnosticsLogFailureOnceWithoutSecrets(t *testing.T) {
	var out bytes.Buffer
	log := slog.New(slog.NewTextHandler(&out, nil))
	e := &eventHandler{log: log}
	for range 50 {
		e.onError(nil, nil, os.ErrDeadlineExceeded)
	}
	if n := strings.Count(out.String(), "\n"); n != 1 {
		t.Errorf("the same failure is told %d times:\n%s", n, out.String())
	}
	e.onError(nil, nil, os.ErrPermission)
	if n := strings.Count(out.String(), "\n"); n != 2 {
		t.Errorf("another failure is not told:\n%s", out.String())
	}
	out.Reset()

	s := natsserver.Start(t, nil)
	ev := newHookCalls()
	nc, err := Connect(Config{URL: strings.Replace(s.ClientURL(), "//", "//u:"+secret+"@", 1)}, log, ev.hooks())
	testutil.Must(t, err)
	defer nc.Close()
	wait(t, "connection", ev.connected)
	if got := out.String(); !strings.Contains(got, "connected to NATS") || strings.Contains(got, secret) {
		t.Errorf("log: %s", got)
	}
}

func TestCredentialFileIsFoundAfterChdir(t *testing.T) {
	s, err := server.NewServer(&server.Options{Host: "127.0.0.1", Port: -1, Authorization: "secret", NoSigs: true})
	testutil.Must(t, err)
	s.Start()
	defer s.Shutdown()
	t.Chdir(t.TempDir())
	nc, _ := connect(t, Config{URL: s.ClientURL(), TokenFile: write(t, "token", "secret")})
	t.Chdir(t.TempDir())
	if token := nc.Opts.TokenHandler(); token != "secret" {
		t.Errorf("the next attempt has the token %q", token)
	}
}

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
