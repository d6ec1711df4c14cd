//go:build integration && linux

package deploy

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestHandlerRecipesExtendTheShippedLists(t *testing.T) {
	const dir = "/var/log/logbraid"
	urlsIn := func(text string) []string {
		return regexp.MustCompile(`(default|json|file|console)://[^\s"]*`).FindAllString(text, -1)
	}
	guide := listing.Read(t, "../../docs/guides/files.md")
	compose := testutil.ReadFile(t, "../../deploy/compose/services.yml")
	for file, text := range map[string]string{
		"compose/services.yml":               strings.ReplaceAll(compose, "${EXTRA_HANDLERS:-}", guide.With("EXTRA_HANDLERS=").Text),
		"systemd/logbraid-collector.service": guide.With("max_total=4GiB").Text,
	} {
		recipe := urlsIn(text)
		writable := t.TempDir()
		moved := strings.ReplaceAll(strings.Join(recipe, "\n"), dir, writable)
		testutil.Must(t, collector.Config{Dir: writable, Handlers: strings.Split(moved, "\n")}.Validate())
		all := handlerurl.WithDefaults(dir, recipe)
		kept, added := all[:len(all)-1], all[len(all)-1]
		if shipped := urlsIn(testutil.ReadFile(t, "../../deploy/"+file)); !slices.Equal(kept, shipped) {
			t.Errorf("the recipe begins with %q, but %s has %q", kept, file, shipped)
		}
		if h, _ := handlerurl.Parse(added); h.FileOptions.RotateSize == 0 || !h.FileOptions.HasRetention() {
			t.Error(added, "grows without bound")
		}
	}
}

// A count of files says little about the disk: compressed files are small, so the log would be deleted with the disk still empty.
func TestShippedHandlersAreBoundBySize(t *testing.T) {
	for _, file := range []string{
		"compose/services.yml", "cluster/docker-compose.yml", "kubernetes/collector.yaml", "systemd/logbraid-collector.service",
	} {
		urls := regexp.MustCompile(`(json|file)://[^\s"]*`).FindAllString(testutil.ReadFile(t, "../../deploy/"+file), -1)
		if len(urls) == 0 {
			t.Errorf("%s has no file handler", file)
		}
		for _, url := range urls {
			if !strings.Contains(url, "max_total=") || strings.Contains(url, "keep=") || !strings.Contains(url, "overridable=true") {
				t.Errorf("%s has %s, want a max_total that LOGBRAID_KEEP overrides, and no keep", file, url)
			}
		}
	}
}
