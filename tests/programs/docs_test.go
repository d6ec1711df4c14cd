//go:build unix

package programs

import (
	"os"
	"regexp"
	"testing"
)

// The first Python listing of each page logs orders with their fields.
func TestListings(t *testing.T) {
	t.Parallel()
	for page, orders := range map[string]int{"docs/how-to/migrate-from-python.md": 100, "python/README.md": 1} {
		t.Run(page, func(t *testing.T) {
			j := newJob(t)
			text, err := os.ReadFile("../../" + page)
			j.equal("read", err, nil)
			j.write("orders.py", string(regexp.MustCompile("(?s)```python\n(.*?)```").FindSubmatch(text)[1]))
			log := j.run("--", j.python("sys"), "orders.py")
			j.equal("records", len(log), orders)
			j.equal(log[0].String(), log[0].has(`"logger":"orders","msg":"order placed","id":`), true)
		})
	}
}
