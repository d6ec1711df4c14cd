package consumer

import "testing"

func TestDirMustNotBeAURL(t *testing.T) {
	const want = "Dir: is a URL: set NATS.URL instead"
	if err := (Config{Dir: "nats://user:secret@127.0.0.1:1"}).Validate(); err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
	if err := (Config{Dir: "C://nats"}).Validate(); err != nil {
		t.Errorf("got %v for a path, want no error", err)
	}
}
