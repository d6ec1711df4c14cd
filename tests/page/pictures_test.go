package page

import (
	"flag"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	write = flag.String("write", "", "directory for the pictures")
	demo  = flag.String("demo", "", "a log that the demo has written; without one TestWritePicturesForDocs runs it")
)

// TestWritePicturesForDocs writes the pictures for the docs: the log of the demo.
func TestWritePicturesForDocs(t *testing.T) {
	if *write == "" {
		t.Skip("writes pictures with -write DIRECTORY")
	}
	dir := *demo
	if dir == "" {
		dir = filepath.Join(t.TempDir(), "logs")
		if out, err := exec.Command(harness.Program(t, "logbraid"), "demo", "--dir", dir, "--trials", "100").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	b := open(t)
	b.do(chromedp.Navigate(serve(t, dir) + "#column=trial&filter=" + url.QueryEscape("logger=search or level>=warn")))
	b.awaitText("#verdict.good", "complete")
	b.awaitLoaded()
	b.until(`!void (window.killed = [...document.querySelectorAll("#live .line.error")].find(e => e.textContent.includes("killed")))`)
	b.pictures(*write, "page")
}

// pictures writes the page narrow, dark and light, unless dir is empty.
func (b tab) pictures(dir, name string) {
	if dir == "" {
		return
	}
	for _, p := range []struct {
		name, scheme string
		width        int64
	}{{"narrow", "light", 420}, {"dark", "dark", 1366}, {"light", "light", 1366}} {
		media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: p.scheme}}}
		if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, media); err != nil {
			b.t.Fatal(err)
		}
		b.do(chromedp.EmulateViewport(p.width, 800))
		b.awaitLoaded()
		b.until(`document.querySelector("#chart svg").width.baseVal.value === document.querySelector("#plot").clientWidth && !document.getAnimations().length`)
		b.until(`!void (window.killed && document.querySelector("#live").scrollBy(0, killed.getBoundingClientRect().top - 560))`)
		png, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name+"-"+p.name+".png"), png, 0o644)
		}
		testutil.Must(b.t, err)
	}
}
