//go:build integration

package vm

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The steady programs. Each keeps its log and its buffers in ./logs.
const (
	goMaster       = "steady"
	pythonScript   = "python3 " + testdata + "/steady.py module"
	wrappedCommand = "logbraid run -- python3 " + testdata + "/steady.py print"
)

var entryPoints = []struct{ name, command string }{
	{"go", goMaster},
	{"python", pythonScript},
	{"run", wrappedCommand},
}

// An NFS client accepts a write into its cache, and drops it when the server refuses it.
func TestFullQuotaOnNFSLosesNothing(t *testing.T) {
	for _, entry := range entryPoints {
		t.Run(entry.name, func(t *testing.T) {
			onEachMount(t, func(t *testing.T, h home) {
				job := h.start(node1, entry.command)
				logUpTo(job, 50)
				awaitText(t, h.log(), stepField(50), 1)
				h.withFullQuota(func() {
					logUpTo(job, 550) // takes at least ten seconds
					if strings.Contains(testutil.ReadFile(t, h.log()), stepField(550)) {
						t.Error("the quota did not stop the log")
					}
				})
				logUpTo(job, 600)
				job.CloseInput()
				job.WaitOK()

				checkSteps(t, testutil.ReadFile(t, h.log()), 600)
				checkComplete(t, h.run(node2, "logbraid verify"))
			})
		})
	}
}

func TestSecondNFSClientFollowsThroughRotation(t *testing.T) {
	const (
		plain      = "LOGBRAID_HANDLERS='json://logs/app.jsonl?rotate=256KiB' "
		compressed = "LOGBRAID_HANDLERS='json://logs/app.jsonl?rotate=256KiB&compress=zstd' "
	)
	// An NFS 3 server does not keep a removed file for another client that has it open; see docs/reference/support.md.
	for mount, handlers := range map[string]string{"nfs3": plain, "nfs4": compressed} {
		t.Run(mount, func(t *testing.T) {
			h := newHome(t, mount)
			job := h.start(node1, handlers+goMaster)
			logUpTo(job, 1)
			awaitText(t, h.log(), stepField(1), 1)
			follower := h.start(node2, "exec logbraid logs --follow --json --tail 100")
			awaitStep := func(number int) {
				harness.Until(t, "the follower to catch up", func() bool {
					return strings.Contains(follower.Stdout(), stepField(number))
				})
			}
			awaitStep(1)
			logUpTo(job, 100)
			awaitStep(100)

			follower.Signal(syscall.SIGSTOP) // it falls behind by several files
			logUpTo(job, 200)
			job.CloseInput()
			job.WaitOK()
			follower.Signal(syscall.SIGCONT)
			awaitStep(200)
			follower.Signal(syscall.SIGTERM)
			follower.Wait()
			checkSteps(t, follower.Stdout(), 200)

			next := h.start(node1, compressed+goMaster)
			harness.Until(t, "an archive", func() bool {
				return len(testutil.Value(filepath.Glob(h.log()+"*.zst"))) > 0
			})
			next.CloseInput()
			next.WaitOK()
			checkComplete(t, h.run(node2, "logbraid verify"))
		})
	}
}

func TestSecondNFSClientNamesLiveHolder(t *testing.T) {
	onEachMount(t, func(t *testing.T, h home) {
		holder := h.start(node1, goMaster)
		logUpTo(holder, 10)
		for _, entry := range entryPoints {
			second := h.start(node2, entry.command)
			second.CloseInput()
			second.Wait()
			checkContains(t, second.Stderr(), node1)
			checkContains(t, second.Stderr(), "each machine")
		}
		logUpTo(holder, 20)
		holder.CloseInput()
		holder.WaitOK()

		checkSteps(t, testutil.ReadFile(t, h.log()), 20)
		checkComplete(t, h.run(node2, "logbraid verify"))
	})
}

func TestSecondNFSClientTakesOverFromDeadHolder(t *testing.T) {
	onEachMount(t, func(t *testing.T, h home) {
		holder := h.start(node1, goMaster)
		logUpTo(holder, 50)
		awaitText(t, h.log(), stepField(50), 1)
		checkContains(t, h.run(node2, "logbraid jobs"), "running")
		h.kill(node1)
		holder.Wait()

		h.run(node2, "logbraid run -- echo taken over")
		log := testutil.ReadFile(t, h.log())
		checkSteps(t, log, 50)
		checkContains(t, log, `"msg":"taken over"`)
		checkContains(t, h.run(node2, "logbraid jobs"), "died")
	})
}
