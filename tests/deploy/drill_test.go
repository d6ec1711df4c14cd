//go:build linux

package deploy

import "testing"

// The drill of docs/guides/operate.md, as it is written there.
func TestGuideFailureDrill(t *testing.T) {
	s := newShell(t, "operate.md")
	s.must("unset LOGBRAID_CLOSE_TIMEOUT") // the harness raises it, and the last worker outlives the server
	s.runListings("mount -t tmpfs", "ERROR no such table", "head -c 30m", "rm disk/other", "wait $collector\nlogbraid collect", "cp -a disk/logs backup", "cp -a disk/logs moved")
	// The restore must lose something.
	s.until("[ $(wc -l <moved/app.jsonl) -gt $(($(wc -l <backup/app.jsonl) + 9)) ]")
	s.runListings("cp -a backup moved")
	s.until("logbraid verify moved | grep 'NOT whole: [1-9][0-9]* lost, 0 twice, 0 out of order, 0 torn'")
	s.runListings("umount disk")
}
