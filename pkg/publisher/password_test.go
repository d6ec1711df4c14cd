package publisher

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type jsonURL struct{ u *url.URL }

func (j jsonURL) MarshalJSON() ([]byte, error) { return json.Marshal(j.u.String()) }

func TestURLPasswordIsRedacted(t *testing.T) {
	var out bytes.Buffer
	p, err := New(Config{Console: &out, ConsoleJSON: true})
	testutil.Must(t, err)
	u := &url.URL{Scheme: "postgres", User: url.UserPassword("etl", "SECRET&/@: SECRET"), Host: "db:5432", Path: "/orders"}
	type embeds struct{ *url.URL }
	text, _ := newLogrus()
	asJSON, _ := newLogrus()
	asJSON.SetFormatter(&logrus.JSONFormatter{})
	p.InstallLogrus(text)
	p.InstallLogrus(asJSON)
	for _, v := range []any{
		u, *u, &u, u.User, embeds{u}, jsonURL{u}, []*url.URL{u}, map[*url.URL]int{u: 1}, fmt.Errorf("dial %v", u),
		map[string]any{"a": struct{ DB *url.URL }{u}}, &struct{ DB url.URL }{*u},
	} {
		text.WithField("db", v).Info("m")
		asJSON.WithField("db", v).Info("m")
		slog.New(p.SlogHandler()).With("a", v).Info("m", slog.Group("g", "db", v))
		p.Logger("").Info("m", slog.Any("error", v))
	}
	text.Infof("dial %v", u)
	for _, l := range stdLoggers(p) {
		l.Print("dial ", u)
	}
	w := p.Writer(LineOptions{})
	_ = json.NewEncoder(w).Encode(map[string]any{"db": u.String()})
	for _, c := range u.String() + "\n" {
		fmt.Fprintf(w, "%c", c)
	}
	for line := range strings.Lines(out.String()) {
		if strings.Contains(line, "SECRET") || !json.Valid([]byte(line)) {
			t.Errorf("got %v, want valid JSON without the password", line)
		}
	}
	if first, _, _ := strings.Cut(out.String(), "\n"); !strings.Contains(first, `"db":"`+u.Redacted()+`"`) {
		t.Errorf("got %v, want db=%v", first, u.Redacted())
	}
}

func TestPasswordLookalikesAreNotRedacted(t *testing.T) {
	for _, text := range []string{
		"ann@example.com", "@", "a:b@c", "https://ann@example.com:8080/", "https://example.com:8080/@ann", "http://a:80?to=ann@example.com",
		"docker://alpine:3@sha256:ab12", `"http://a:80\nann@example.com"`, `["http://a:80","ann@example.com"]`,
	} {
		if got := encode.RedactURLs(text); got != text {
			t.Errorf("%s becomes %s, want it unchanged", text, got)
		}
	}
}
