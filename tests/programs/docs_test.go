//go:build unix

package programs

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// The Python listings of each page run in their order, as plain scripts. The first logs orders with their fields.
func TestListings(t *testing.T) {
	t.Parallel()
	for page, orders := range map[string]int{"docs/guides/python.md": 100, "python/README.md": 1} {
		t.Run(page, func(t *testing.T) {
			j := newScript(t)
			text, err := os.ReadFile("../../" + page)
			j.equal("read", err, nil)
			for i, listing := range regexp.MustCompile("(?s)```python\n(.*?)```").FindAllSubmatch(text, -1) {
				if strings.HasPrefix(string(listing[1]), "import pandas") {
					continue // TestPandasKeepsIDsExact runs it
				}
				if strings.HasPrefix(string(listing[1]), "from loguru") && exec.Command(j.python("sys"), "-c", "import loguru").Run() != nil {
					continue
				}
				p := j.script(string(listing[1]))
				j.equal(p.Stderr(), strings.Contains(p.Stderr(), "logbraid: ") || strings.Contains(p.Stderr(), "Warning"), false)
				if log := j.log(); i == 0 {
					j.equal("records", len(log), orders)
					j.equal(log[0].String(), log[0].has(`"logger":"orders","msg":"order placed","id":`), true)
				}
			}
			j.equal("a secret in the log", strings.Contains(j.read("logs/app.jsonl"), "s3cret"), false)
		})
	}
}
