package handlerurl

import (
	"slices"
	"strings"
	"testing"
)

func TestWithDefaults(t *testing.T) {
	const (
		json    = "json://logs/app.jsonl"
		text    = "file://logs/app.log"
		console = "console://stderr?level=warn"
	)
	for given, want := range map[string][]string{
		"":                  {json, text, console},
		"otlp://h":          {json, text, console, "otlp://h"},
		"file://logs/e.log": {"file://logs/e.log"},
		"console://stdout":  {"console://stdout"},

		"default://":                     {json, text, console},
		"DEFAULT:":                       {json, text, console},
		"json://logs/b.jsonl default://": {json, text, console, "json://logs/b.jsonl"},
		"default://?every=24h&%6beep=3&": {json + "?every=24h&%6beep=3", text + "?every=24h&%6beep=3", console},
		"default://?layout={level}+{msg}&tz=local": {
			json + "?tz=local", text + "?layout={level}+{msg}&tz=local", console + "&layout={level}+{msg}&tz=local",
		},

		"default://?tz=UTC console://stdout":           {json + "?tz=UTC", text + "?tz=UTC", "console://stdout"},
		"default://?keep=3 file://./x/../logs/app.log": {json + "?keep=3", console, "file://./x/../logs/app.log"},
		"default:// file://logs/app.jsonl":             {text, console, "file://logs/app.jsonl"},
		"default:// file://logs/sub/app.log":           {json, text, console, "file://logs/sub/app.log"},

		"default://?keep=x":            {json, text, console, "default://?keep=x"},
		"default:// default://?keep=3": {json, text, console, "default://?keep=3"},
	} {
		urls := strings.Fields(given)
		if got := WithDefaults("logs", urls); !slices.Equal(got, want) {
			t.Errorf("%q:\n got %q\nwant %q", given, got, want)
		}
		if strings.Join(urls, " ") != given {
			t.Errorf("%q: the caller's list became %q", given, urls)
		}
	}
}
