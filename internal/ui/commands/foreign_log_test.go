//go:build unix

package commands

import (
	"errors"
	"os"
	"regexp"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The reading commands take the files of other programs, and pipes.
func TestReadersAcceptForeignLogs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const text = `2026/12/22 22:34:05 [error] 7#7: disk full
10.0.0.7 - - [22/Dec/2026:22:34:06 +0000] "GET /a HTTP/1.1" 200 2326
10.0.0.7 - - [22/Dec/2026:22:34:07 +0000] "GET /b HTTP/1.1" 404 9000
`
	exe, err := os.Executable()
	testutil.Must(t, errors.Join(err, os.Symlink(exe, dir+"/logbraid"), os.WriteFile(dir+"/web.log", []byte(text), 0o600)))
	for script, want := range map[string]string{
		`logbraid logs web.log -l warn`: `^2026-12-2\S+ ERROR \[web.log\] 7#7: disk full$`,
		`cat web.log | logbraid errors - $(logbraid errors web.log --json | sed -n 's/.*"id": *"\([0-9a-f]*\)".*/\1/p')`: `(?s)disk full.*path=/b`,
		`sed 1d web.log | logbraid errors -`:                                   `^no line was recognised`,
		`cat web.log | logbraid query 'sum(size)' --filter 'not statsu=1' -`:   `11326.*did you mean "status"`,
		`logbraid logs --json web.log | logbraid query --csv --by worker -d -`: `web.log,3$`,
		`logbraid logs web.log --sort size --limit 1 --columns path`:           `^path\n/b$`,
		`logbraid logs web.log -e /a -e /b --columns path`:                     `^path\n/b.*--grep "/a" is ignored.*--filter`,
		`sed 1d web.log | sed s/404/502/ | logbraid errors -`:                  `ERROR request failed: GET /b \(status 502\)$`,
		// The writer does not exit until the reader has exited.
		`mkfifo done; (cat web.log; cat done) | (logbraid logs - --filter status=404 --limit 1; : >done)`: `^[^\n]*path=/b[^\n]*$`,
	} {
		p := startListing(t, dir, script)
		if code := p.Wait(); code != 0 || !regexp.MustCompile(want).MatchString(p.Stdout()+p.Stderr()) {
			t.Errorf("%s: exit code %d\n%s%s\nwant %s", script, code, p.Stdout(), p.Stderr(), want)
		}
	}
}
