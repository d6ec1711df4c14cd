package natsconn

import (
	"strings"
	"testing"
)

func TestRedactedAddressIsTheFilesFirstLine(t *testing.T) {
	const url, redacted = "wss://worker:secret@127.0.0.1:4223", "wss://xxxxx@127.0.0.1:4223"
	const fallback = "nats://127.0.0.1:4222"
	for text, want := range map[string]string{
		url:                                     redacted,
		url + "\n-----BEGIN CERTIFICATE-----":   redacted,
		url + "\r\n-----BEGIN CERTIFICATE-----": redacted,
		"":                                      fallback,
	} {
		if got := RedactedAddress(Config{URL: fallback, URLFile: write(t, "worker", text)}); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestUnusableURLFileNamesTheCause(t *testing.T) {
	for text, want := range map[string]string{"": "the file is empty", "\n": "the file is empty", ",": "names no server"} {
		err := Problems(Config{URLFile: write(t, "worker", text)}).Err()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
