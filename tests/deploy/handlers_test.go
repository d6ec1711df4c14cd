//go:build linux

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
	for language, file := range map[string]string{"yaml": "compose/services.yml", "ini": "systemd/logbraid-collector.service"} {
		recipe := urlsIn(guide.In(language)[0].Text)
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
