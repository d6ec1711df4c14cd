//go:build integration && linux

package deploy

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// containerRoot is the machine's user ID for root in the container. It has no privileges on the machine, so the kernel keeps
// systemd from its devices, sysctls, mounts and services.
const containerRoot = 1 << 30

// bootSystemd returns a root shell in a container that runs systemd. Its directory has the commands and deploy/systemd.
func bootSystemd(t *testing.T) *shell {
	t.Helper()
	long.Full(t)
	if os.Getuid() != 0 {
		t.Skip("needs root, to map user IDs and delegate a cgroup")
	}
	for _, tool := range []string{"/lib/systemd/systemd", "/usr/bin/gunicorn", "/usr/sbin/nats-server", "curl", "ip", "nsenter", "unshare", "useradd"} {
		need(t, tool)
	}
	t.Parallel()
	s := &shell{t: t, page: listing.Read(t, "../../docs/guides/systemd.md"), dir: t.TempDir()}
	run(t, "cp", "-r", "testdata/boot.sh", "../../deploy", harness.Program(t, "logbraid"), harness.Program(t, "collector"), s.dir)
	run(t, "chmod", "755", filepath.Dir(s.dir))
	giveToContainer(t, s.dir)

	const path = "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
	ids := []syscall.SysProcIDMap{{HostID: containerRoot, Size: 1 << 16}}
	var output strings.Builder
	boot := exec.Command("unshare", "--cgroup", "sh", "boot.sh")
	boot.Dir = s.dir
	boot.Env = []string{path}
	boot.Stderr = &output
	boot.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWIPC | syscall.CLONE_NEWUTS,
		UidMappings: ids, GidMappings: ids, GidMappingsEnableSetgroups: true, Credential: &syscall.Credential{},
		UseCgroupFD: true, CgroupFD: int(delegateCgroup(t).Fd()), Setsid: true, Pdeathsig: syscall.SIGKILL,
	}
	if err := boot.Start(); err != nil {
		t.Skipf("needs user namespaces, and a temporary directory that other users can reach: %v", err)
	}
	ended := make(chan struct{})
	go func() { _ = boot.Wait(); close(ended) }()
	t.Cleanup(func() { _ = boot.Process.Kill(); <-ended })
	harness.Until(t, "the container's root", func() bool {
		select {
		case <-ended:
			t.Fatalf("boot: %v\n%s", boot.ProcessState, &output)
		default:
		}
		_, err := os.Stat(filepath.Join(s.dir, "booting"))
		return err == nil
	})

	s.bash = harness.Start(t, harness.Command{Name: "bash", Args: []string{
		"nsenter", "--target", strconv.Itoa(boot.Process.Pid), "--user", "--mount", "--pid", "--net", "--ipc", "--uts",
		"env", "-i", "-C", "/work", path, "HOME=/root", "bash",
	}})
	t.Cleanup(func() {
		if t.Failed() {
			journal, _ := s.run("journalctl --lines 60")
			t.Log(journal)
		}
		s.bash.Send("exit 0") // nsenter has to reap it, or the PID namespace cannot end
	})
	s.until("systemctl is-active test.target")
	s.must("cp logbraid /usr/local/bin")
	return s
}

func giveToContainer(t *testing.T, dir string) {
	t.Helper()
	id := strconv.Itoa(containerRoot)
	run(t, "chown", "-R", id+":"+id, dir)
}

// delegateCgroup makes a cgroup below the test's own, for the time of the test.
func delegateCgroup(t *testing.T) *os.File {
	t.Helper()
	mount := regexp.MustCompile(`(?m)^\S+ (\S+) cgroup2 `).FindStringSubmatch(run(t, "cat", "/proc/mounts"))
	own := regexp.MustCompile(`(?m)^0::(.*)`).FindStringSubmatch(run(t, "cat", "/proc/self/cgroup"))
	if mount == nil || own == nil {
		t.Skip("needs cgroup v2")
	}
	dir, err := os.MkdirTemp(mount[1]+own[1], "logbraid-test-")
	if err != nil {
		t.Skipf("needs a writable cgroup: %v", err)
	}
	t.Cleanup(func() {
		var groups []string
		_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				groups = append(groups, path)
			}
			return nil
		})
		for _, group := range slices.Backward(groups) {
			harness.Until(t, "the removal of "+group, func() bool { return os.Remove(group) == nil })
		}
	})
	run(t, "chmod", "755", dir)
	giveToContainer(t, dir)
	f, err := os.Open(dir)
	testutil.Must(t, err)
	t.Cleanup(func() { f.Close() })
	return f
}
