//go:build unix

package repo

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const releasedLinksFile = "testdata/released_links.txt"

// isShipped reports whether users get the file, as part of a program, a library or a deployment.
var isShipped = regexp.MustCompile(`^\.\./\.\./((cmd|deploy|internal|pkg|python)/|doc\.go$|docker-compose\.yml$)`).MatchString

func releasedLinks(t *testing.T) []string {
	return regexp.MustCompile(`(?m)^[^#\s]\S*`).FindAllString(testutil.ReadFile(t, releasedLinksFile), -1)
}

// leadsToManual reports whether a link from the repository's root names one of the pages, or a heading of one.
func leadsToManual(pages map[string]string, link string) bool {
	path, anchor, hasAnchor := strings.Cut(link, "#")
	page, exists := pages["../../"+path]
	return exists && (!hasAnchor || slices.Contains(anchors(page), anchor))
}

// Installed programs and copied deployment files keep their links, even when the current source no longer has them.
func TestReleasedLinksKeepWorking(t *testing.T) {
	all := pages(t)
	for _, link := range releasedLinks(t) {
		if !leadsToManual(all, link) {
			t.Errorf("a release links to %s, which is no page or heading of the manual", link)
		}
	}
}
