package machine

import (
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestCompareMachines(t *testing.T) {
	for name, c := range map[string]struct {
		a, b         Machine
		same, differ bool
	}{
		"containers":             {a: Machine{"b1", "n1"}, b: Machine{"b1", "n2"}, same: true},
		"reboot":                 {a: Machine{"b1", "n1"}, b: Machine{"b2", "n1"}, differ: true},
		"one boot id":            {a: Machine{"b1", "n1"}, b: Machine{"", "n1"}},
		"no boot ids, one host":  {a: Machine{"", "n1"}, b: Machine{"", "n1"}, same: true},
		"no boot ids, two hosts": {a: Machine{"", "n1"}, b: Machine{"", "n2"}},
		"not recorded":           {a: Machine{"b1", "n1"}},
	} {
		if c.a.Same(c.b) != c.same || c.b.Same(c.a) != c.same {
			t.Errorf("%s: want Same to be %v both ways", name, c.same)
		}
		if c.a.KnownToDiffer(c.b) != c.differ || c.b.KnownToDiffer(c.a) != c.differ {
			t.Errorf("%s: want KnownToDiffer to be %v both ways", name, c.differ)
		}
	}
}

func TestCompareSites(t *testing.T) {
	site := func(host, mounts, network string) Site { return Site{Machine{Host: host}, mounts, network} }
	for name, c := range map[string]struct {
		a, b            Site
		mounts, network bool
	}{
		"renamed host":             {site("n1", "m1", "w1"), site("n2", "m1", "w1"), true, true},
		"private mounts":           {site("n1", "m1", "w1"), site("n1", "m2", "w1"), false, true},
		"private network":          {site("n1", "m1", "w1"), site("n1", "m1", "w2"), true, false},
		"one without namespaces":   {site("n1", "m1", "w1"), site("n1", "", ""), false, false},
		"no namespaces, one host":  {site("n1", "", ""), site("n1", "", ""), true, true},
		"no namespaces, two hosts": {site("n1", "", ""), site("n2", "", ""), false, true},
	} {
		if got := c.a.SameMounts(c.b); got != c.mounts {
			t.Errorf("%s: SameMounts = %v, want %v", name, got, c.mounts)
		}
		if got := c.a.SameNetwork(c.b); got != c.network {
			t.Errorf("%s: SameNetwork = %v, want %v", name, got, c.network)
		}
	}
}

// Other releases and the Python module compare these strings with their own.
func TestStoredValues(t *testing.T) {
	want := Site{Machine: Machine{Boot: bootID(), Host: testutil.Value(os.Hostname())}}
	wantLoopback := want.Host
	if runtime.GOOS == "linux" {
		want.Boot = strings.TrimSuffix(testutil.ReadFile(t, "/proc/sys/kernel/random/boot_id"), "\n")
		want.Mounts = testutil.Value(os.Readlink("/proc/self/ns/mnt"))
		want.Network = testutil.Value(os.Readlink("/proc/self/ns/net"))
		wantLoopback = want.Boot + " " + want.Network
	}
	if got := ThisSite(); got != want {
		t.Errorf("ThisSite = %+v, want %+v", got, want)
	}
	if got := LoopbackID(); got != wantLoopback {
		t.Errorf("LoopbackID = %q, want %q", got, wantLoopback)
	}
	for m, id := range map[Machine]string{{"b1", "n1"}: "b1", {"", "n1"}: "n1"} {
		if got := m.ID(); got != id {
			t.Errorf("ID of %+v = %q, want %q", m, got, id)
		}
	}
}
