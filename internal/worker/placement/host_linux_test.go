package placement

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// These stand for a directory on the root file system and for a volume, wherever the test's own directories are. NamedFromEnv
// creates nothing, and /proc is a mount that counts neither as memory nor as an overlay.
const (
	onRoot = "/no-such-directory"
	volume = "/proc"
)

// inNamespaces runs test in a new process, under unshare with these flags.
func inNamespaces(t *testing.T, flags []string, test func()) {
	const inside = "PLACEMENT_TEST_UNSHARED"
	if os.Getenv(inside) != "" {
		test()
		return
	}
	if out, err := exec.Command("unshare", append(flags, "true")...).CombinedOutput(); err != nil {
		t.Skipf("needs unshare and user namespaces: %v %s", err, out)
	}
	cmd := exec.Command("unshare", slices.Concat(flags, []string{os.Args[0], "-test.run=^" + t.Name() + "$"})...)
	cmd.Env = append(os.Environ(), inside+"=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

var withOwnMounts = []string{"--map-root-user", "--mount"}

func TestBufferDoesNotGrowOnAContainersVolumeForTemporaryFiles(t *testing.T) {
	inNamespaces(t, withOwnMounts, func() {
		hosts := testutil.WriteFile(t, filepath.Join(t.TempDir(), "hosts"), "")
		t.Setenv(LastingDisksVariable, "")
		t.Setenv("TMPDIR", volume+"/tmp")
		withoutHome := filepath.Join(os.TempDir(), tempBaseName(), "log")
		if !filesystem.IsContainer() && !NamedFromEnv(withoutHome, DefaultSize).Grows {
			t.Error("the buffer does not grow outside a container")
		}
		testutil.Must(t, unix.Mount(hosts, "/etc/hosts", "", unix.MS_BIND, "")) // as a container runtime does
		for _, c := range []struct {
			name, state, dir string
			want             bool
		}{
			{"no home, as a worker or a wrapper's command sees it", os.DevNull, withoutHome, false},
			{"home in the temporary directory", volume + "/tmp/state", volume + "/tmp/state/logbraid/log", false},
			{"home beside it", volume + "/tmp2/state", volume + "/tmp2/state/logbraid/log", true},
			{"directory that the user has named in it", volume + "/tmp/state", volume + "/tmp/buffers/log", true},
			{"no home, on the container's own disk", os.DevNull, filepath.Join(onRoot, tempBaseName(), "log"), !filesystem.IsInMemory("/")},
		} {
			t.Setenv("XDG_STATE_HOME", c.state)
			if got := NamedFromEnv(c.dir, DefaultSize).Grows; got != c.want {
				t.Errorf("%s: the buffer grows: %v, want %v", c.name, got, c.want)
			}
		}
	})
}

func TestDirectoryOnAReadOnlyMountIsPassedOver(t *testing.T) {
	inNamespaces(t, withOwnMounts, func() {
		checkReadOnlyIsPassedOver(t, func(dir string) {
			testutil.Must(t, unix.Mount("tmpfs", dir, "tmpfs", unix.MS_RDONLY, ""))
			t.Cleanup(func() { _ = unix.Unmount(dir, 0) })
		})
	})
}

func TestDirectoryWithoutWritePermissionIsPassedOver(t *testing.T) {
	inNamespaces(t, []string{"--map-user=4242", "--map-group=4242"}, func() { // root may write to any directory
		checkReadOnlyIsPassedOver(t, func(dir string) { testutil.Must(t, os.Chmod(dir, 0o500)) })
	})
}

// checkReadOnlyIsPassedOver makes each default directory read-only, after a start has created it.
func checkReadOnlyIsPassedOver(t *testing.T, makeReadOnly func(dir string)) {
	places := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	for i, name := range []string{"XDG_STATE_HOME", "STATE_DIRECTORY", "TMPDIR"} {
		t.Setenv(name, places[i])
	}
	for _, want := range places {
		dir := testutil.Value(MakeDefaultFromEnv("log", DefaultSize)).Dir
		if filepath.Dir(filepath.Dir(dir)) != want {
			t.Fatalf("got %s, want a directory in %s", dir, want)
		}
		makeReadOnly(dir)
	}
	if plan, err := MakeDefaultFromEnv("log", DefaultSize); err == nil {
		t.Errorf("got %s, want an error, since every directory is read-only", plan.Dir)
	}
}

func TestBufferDoesNotGrowOnCloudRunsOwnFileSystem(t *testing.T) {
	const service = "K_SERVICE K_REVISION K_CONFIGURATION"
	t.Setenv(LastingDisksVariable, "")
	for _, name := range strings.Fields(service + " CLOUD_RUN_JOB CLOUD_RUN_WORKER_POOL KUBERNETES_SERVICE_HOST") {
		t.Setenv(name, "")
	}
	inMemory := Plan{Dir: onRoot, LeavesRoom: true}
	asElsewhere := NamedFromEnv(onRoot, DefaultSize)
	for _, c := range []struct {
		name, variables string
		size            Size
		want            Plan
	}{
		{"service", service, DefaultSize, inMemory},
		{"job", "CLOUD_RUN_JOB", DefaultSize, inMemory},
		{"worker pool", "CLOUD_RUN_WORKER_POOL", DefaultSize, inMemory},
		{"the user asks for growth", service, UnlimitedSize, Plan{Dir: onRoot, Grows: true, LeavesRoom: true}},
		{"mounted volume", service, DefaultSize, Plan{Dir: volume, Grows: true, LeavesRoom: true, Lasts: true}},
		{"Knative", service + " KUBERNETES_SERVICE_HOST", DefaultSize, asElsewhere},
		{"another host that names its service so", "K_SERVICE K_REVISION", DefaultSize, asElsewhere},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, name := range strings.Fields(c.variables) {
				t.Setenv(name, "x")
			}
			if got := NamedFromEnv(c.want.Dir, c.size); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}
