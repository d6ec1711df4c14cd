package join

import (
	"testing"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Workers of other releases compare the file byte for byte.
func TestHostFileFormat(t *testing.T) {
	keys := KeyStoreIn(t.TempDir())
	testutil.Must(t, keys.Issue(Token{Addresses: []string{"127.0.0.1:1"}, Prefix: "logs", Stream: "LOGS", App: "etl"}))
	if got, want := testutil.ReadFile(t, keys.path("host")), machine.LoopbackID()+"\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if !keys.MasterIsLocal() {
		t.Error("this machine's master is not local")
	}
	testutil.WriteFile(t, keys.path("host"), "another\n")
	if keys.MasterIsLocal() {
		t.Error("another machine's master is local")
	}
}
