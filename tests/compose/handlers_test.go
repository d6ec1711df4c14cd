//go:build integration && linux

package compose

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// checkHandlerOptions restarts the collector with the guide's EXTRA_HANDLERS, plus a file that rotates after each record.
func (p *project) checkHandlerOptions() {
	p.t.Helper()
	const handler = "file://pricer.log?filter=app=pricer+and+msg=pricing*" +
		"&tz=Asia/Tokyo&layout={time}+{app:8}+{msg}&rotate=1&dated=true"
	recipe := listing.Read(p.t, "../../docs/guides/files.md").With("EXTRA_HANDLERS=").Text
	testutil.AppendFile(p.t, filepath.Join(p.dir, ".env"), strings.TrimSpace(recipe)+" "+handler+"\n")
	p.do("up", "--detach", "--no-deps", "collector")
	p.awaitHealthy("collector", 1)

	countRecords := func() int {
		out, err := p.logbraid("logs", "--where", "app=pricer")
		testutil.Must(p.t, err)
		return strings.Count(out, "] pricing")
	}
	before := countRecords()
	harness.Until(p.t, "two more records of the worker", func() bool { return countRecords() >= before+2 })
	collector := p.containers("collector")[0]
	docker(p.t, "stop", collector) // no file is renamed during the copy
	copied := p.t.TempDir()
	docker(p.t, "cp", collector+":/var/log/logbraid/.", copied)
	files, err := os.ReadDir(copied)
	testutil.Must(p.t, err)
	var got string
	for _, f := range files {
		if strings.HasPrefix(f.Name(), "pricer") {
			got += f.Name() + " " + testutil.ReadFile(p.t, filepath.Join(copied, f.Name()))
		}
	}
	const line = `\S+\+09:00 pricer   pricing.*\n`
	const want = `^pricer\.log (` + line + `)?(pricer\.log\.\d{4}-\d\d-\d\d_\d{7} ` + line + `)+$`
	if !regexp.MustCompile(want).MatchString(got) {
		p.t.Errorf("got the files\n%s\nwant %s", got, want)
	}
}
