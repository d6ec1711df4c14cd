package handlerurl

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/config/settings"
)

// printedText returns all text that is printed about a value of the variable: by "collector config", in errors, and as handler
// names.
func printedText(value string) (text string, refused bool) {
	var c struct {
		Handlers []string `envconfig:"LOGBRAID_HANDLERS"`
	}
	text = settings.Load(settings.Source{Environ: []string{EnvVar + "=" + value}}, &c).Values[0].Text
	text += "\n" + RedactList(c.Handlers)
	for _, url := range append(c.Handlers, value) { // a flag passes it whole
		s, err := Parse(url)
		if text += fmt.Sprintln("\n", s.URL, err); err == nil {
			text += s.Destination
		}
		refused = refused || err != nil
	}
	return text, refused
}

func TestMistypedURLsShowNoSecret(t *testing.T) {
	for _, value := range []string{
		"otlp://me:ZZ/ZZ@h", "otlp://me:123/ZZ@h", "otlp://me:ZZ?ZZ@h", "otlp://me:ZZ#ZZ@h", "otlp://me:a%ZZ@h", "otlp://me:ZZ ZZ@h", "otlp://me:ZZ/v1",
		"https://me:ZZ@h/v1/logs", "otpl://me:ZZ@h", "me:ZZ@h:4318", "otlp:/me:ZZ@h", "https://h/services/ZZ", `"otlp://me:ZZ@h`,
		"otlp://h?header=Authorization:ApiKey ZZ", "otlp://h?headers=key:ZZ", "otlp://h?Header=key:ZZ", "otlp://h?header=ZZ", "otlp://h?ZZ",
		"otlp://h?header=key:ZZ&ZZ=", "otlp://h?header=key:a%ZZ", "otlp://h?header=key:a;ZZ", "otlp://h?header=Bearer%20ZZ:ZZ", "otlp://h?header:key=ZZ",
		"otlp://h/v1&header=key:ZZ", "otlp://h/v1&header=key:a@ZZ", "otlp://h?level=warn?header=key:ZZ", "otlp://h?api-key=ZZ",
		"otlp://h?filter=a=b?header=key:ZZ", "otpl://h?filter=a=b?header=key:ZZ", "json://a.jsonl?filter=a=b,otlp://me:ZZ@h",
		"json://a.jsonl,otlp://me:ZZ@h", "json://a.jsonl?level=warn,otlp://h?header=key:ZZ", "json://a.jsonl?header=key:ZZ",
		"stdout?header=key:ZZ", "stderr:ZZ@h", "stdout,otlp://me:ZZ@h", "stdout ZZ",
	} {
		if text, refused := printedText(value); !refused || strings.Contains(text, "ZZ") {
			t.Errorf("%s: refused: %v\n%s", value, refused, text)
		}
	}
}

func TestSecretWithAnyCharacterIsRedacted(t *testing.T) {
	for c := ' '; c <= '~'; c++ {
		for _, form := range []string{"otlps://me:ZZ%cZZ@h:443/v1?level=warn", "otlps://h/v1?header=key:ZZ%cZZ&level=warn"} {
			if text, _ := printedText(fmt.Sprintf(form, c)); strings.Contains(text, "ZZ") {
				t.Errorf("%q:\n%s", c, text)
			}
		}
	}
}

func TestParseExpandsHomeDirectory(t *testing.T) {
	t.Setenv("HOME", "/home/me")
	t.Setenv("USERPROFILE", "/home/me")
	if s, err := Parse("json://~/logs/{app}.jsonl"); err != nil || s.Destination != "/home/me/logs/{app}.jsonl" {
		t.Errorf("%q, %v", s.Destination, err)
	}
}

func TestUnknownOptionsAreNamedOnlyIfShown(t *testing.T) {
	for url, want := range map[string]string{
		"file://a.log?maxsize=10MiB&maxbackups=3": `: option "maxsize" is not one of `,
		"otlp://h?header=key:ZZ&ZZ=1":             ": an option is not one of ",
	} {
		_, err := Parse(url)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Count(err.Error(), "is not one of") != 1 {
			t.Errorf("%s: got %v, want one problem with %q", url, err, want)
		}
	}
}
