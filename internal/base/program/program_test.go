package program

import "testing"

func TestRewriteCommandsFor(t *testing.T) {
	const text = `see "logbraid errors", logbraid collect, logbraid demo or logbraid run; a logbraid worker needs logbraid join-token`
	for name, want := range map[string]string{
		"logbraid":           text,
		"my-etl":             text,
		"collector":          `see "collector errors", collector run, embedded or logbraid run; a logbraid worker needs collector join-token`,
		"embedded.exe":       `see "collector errors", collector run, embedded or logbraid run; a logbraid worker needs collector join-token`,
		"logbraid-collector": `see "logbraid-collector errors", logbraid-collector run, logbraid-embedded or logbraid run; a logbraid worker needs logbraid-collector join-token`,
	} {
		if got := RewriteCommandsFor(name, text); got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
	}
}

func TestReadBuildInfo(t *testing.T) {
	if v := ReadBuildInfo(); v.Version == "" || v.Go == "" {
		t.Errorf("of this binary: %+v", v)
	}
}
