//go:build linux

package deploy

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/harness"
	"github.com/logbraid/logbraid/tests/hermetic"
	"github.com/logbraid/logbraid/tests/long"
)

// The drill of docs/guides/operate.md, as it is written there.
func TestDrill(t *testing.T) {
	long.Costly(t)
	if os.Getuid() != 0 {
		t.Skip("needs root, to mount a small disk")
	}
	page, err := os.ReadFile("../../docs/guides/operate.md")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	bin := filepath.Join(dir, "bin")
	if err := harness.Build(bin+"/nats-server", "github.com/nats-io/nats-server/v2"); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(harness.Program(t, "logbraid"), bin+"/logbraid"); err != nil {
		t.Fatal(err)
	}
	// In a network of its own, where the usual ports are free.
	bash := exec.Command("unshare", "--net", "--mount", "bash")
	bash.Dir = dir
	bash.Env = []string{hermetic.Env(t), "HOME=" + dir, "PATH=" + bin + ":" + os.Getenv("PATH")}
	in, err := bash.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(dir, "output"))
	if err != nil {
		t.Fatal(err)
	}
	bash.Stdout, bash.Stderr = log, log
	if err := bash.Start(); err != nil {
		t.Fatal(err)
	}
	says := func(command, text string) string {
		return fmt.Sprintf("until %s 2>&1 | grep -q '%s'; do sleep 0.1; done", command, text)
	}
	health, verify := "logbraid healthcheck --dir disk/logs", "logbraid verify moved/app.jsonl"
	// What the page says of each block.
	after := []string{
		says(health, "^ok$"),
		says("cat alerts.txt", "no such table: prices"),
		says(health, "no space left on device"),
		says(health, "^ok$"),
		says(health, "^ok$"),
		// And then something is written that is not in the backup.
		says(verify, "whole, in order, each once") + "; until [ $(wc -l <moved/app.jsonl) -gt $(($(wc -l <backup/app.jsonl) + 9)) ]; do sleep 0.1; done",
		says(verify, "NOT whole: [1-9][0-9]* lost, 0 twice, 0 out of order, 0 torn"),
		"",
	}
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != len(after) {
		t.Fatalf("the page has %d listings, not %d", len(blocks), len(after))
	}
	fmt.Fprintln(in, "ip link set lo up")
	for i, b := range blocks {
		fmt.Fprintf(in, "%s\n%s\necho done %d\n", b[1], after[i], i)
		harness.Until(t, fmt.Sprintf("what the page says of:\n%s", b[1]), func() bool {
			text, _ := os.ReadFile(log.Name())
			return strings.Contains(string(text), fmt.Sprintf("done %d\n", i))
		})
	}
	_ = in.(io.Closer).Close()
	if err := bash.Wait(); err != nil {
		t.Error(err)
	}
}
