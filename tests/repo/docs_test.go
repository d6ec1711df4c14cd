//go:build unix

package repo

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/commands"
	"github.com/logbraid/logbraid/internal/ui/logbraid"
	"github.com/logbraid/logbraid/internal/ui/master"
)

var fenced = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```")

// pages returns the text of each Markdown file by its path.
func pages(t *testing.T) map[string]string {
	all := map[string]string{}
	err := filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		text, err := os.ReadFile(path)
		all[path] = string(text)
		return err
	})
	if err != nil || len(all) < 20 {
		t.Fatal(len(all), "pages:", err)
	}
	return all
}

// anchors are a page's headings as GitHub spells them in links.
func anchors(page string) (all []string) {
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)`).FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
		all = append(all, strings.ReplaceAll(regexp.MustCompile(`[^\w -]`).ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return all
}

func TestLinksAndAnchors(t *testing.T) {
	all, linked := pages(t), map[string]bool{}
	for path, text := range all {
		prose := regexp.MustCompile("`[^`\n]*`").ReplaceAllString(fenced.ReplaceAllString(text, ""), "")
		for _, m := range regexp.MustCompile(`\]\(([^):#]*)(?:#([^)]*))?\)`).FindAllStringSubmatch(prose, -1) {
			target := filepath.Join(filepath.Dir(path), cmp.Or(m[1], filepath.Base(path)))
			if _, err := os.Stat(target); err != nil || m[2] != "" && !slices.Contains(anchors(all[target]), m[2]) {
				t.Errorf("%s: %s leads nowhere", path, m[0][1:])
			}
			linked[target] = linked[target] || path == "../../docs/README.md"
		}
		for _, m := range regexp.MustCompile("`((?:cmd|pkg|internal|tests|deploy|docs)/[\\w/.-]*\\w)`").FindAllStringSubmatch(text, -1) {
			if _, err := os.Stat(filepath.Join("../..", m[1])); err != nil {
				t.Errorf("%s: there is no %s", path, m[1])
			}
		}
	}
	for path := range all {
		if slices.Contains(sections, filepath.Base(filepath.Dir(path))) && !linked[path] {
			t.Errorf("the manual's index does not link %s", path)
		}
	}
}

func TestIndexListsEachDesignRecord(t *testing.T) {
	all := pages(t)
	records, err := filepath.Glob("../../docs/adr/[0-9]*.md")
	if err != nil || len(records) == 0 {
		t.Fatal("found no design records:", err)
	}
	for _, path := range records {
		title, _, _ := strings.Cut(strings.TrimPrefix(all[path], "# "), "\n")
		link := "[" + title + "](" + filepath.Base(path) + ")"
		if !strings.Contains(all["../../docs/adr/README.md"], link) {
			t.Errorf("docs/adr/README.md lacks the link %s", link)
		}
	}
}

func TestPagesHaveDistinctTitles(t *testing.T) {
	all := pages(t)
	entries := regexp.MustCompile(`(?m)^- \[(.*?)\]\((.*?)\)`).FindAllStringSubmatch(all["../../docs/README.md"], -1)
	if len(entries) < 20 {
		t.Fatalf("got %d entries in the index, want at least 20", len(entries))
	}
	pageByTitle := map[string]string{}
	for _, entry := range entries {
		title, page := entry[1], entry[2]
		if !strings.HasPrefix(all[filepath.Join("../../docs", page)], "# "+title+"\n") {
			t.Errorf("the index calls %s %q, which is not its title", page, title)
		}
		if other, taken := pageByTitle[title]; taken {
			t.Errorf("%s and %s are both called %q", other, page, title)
		}
		pageByTitle[title] = page
	}
}

// Design records are for contributors. What a user must know belongs on the user's page.
func TestUserPagesLinkNoDesignRecord(t *testing.T) {
	designRecord := regexp.MustCompile(`adr/\d[\w-]*\.md`)
	for path, text := range pages(t) {
		section := filepath.Base(filepath.Dir(path))
		if section == "internals" || !slices.Contains(sections, section) {
			continue
		}
		for _, link := range designRecord.FindAllString(text, -1) {
			t.Errorf("%s links to %s", path, link)
		}
	}
}

// sections are the folders of the manual.
var sections = []string{"start", "guides", "concepts", "reference", "internals"}

// A page that states the release status does so in the README's words.
func TestReleaseStatusIsConsistent(t *testing.T) {
	all := pages(t)
	status := regexp.MustCompile(`(?i)[^.\n]*(published yet|released yet|counts as released)[^.\n]*`)
	want := status.FindString(all["../../README.md"])
	for path, text := range all {
		for _, got := range status.FindAllString(text, -1) {
			if got != want {
				t.Errorf("%s says %q, but the README %q", path, got, want)
			}
		}
	}
}

// Code, configuration and pages name the manual's current pages and headings, also outside Markdown links.
func TestReferencedDocsExist(t *testing.T) {
	all, seen := pages(t), 0
	source := regexp.MustCompile(`\.(go|py|ya?ml|conf|service|md)$`)
	named := regexp.MustCompile(`docs/[\w/-]+\.md(?:#[\w-]+)?`)
	err := filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !source.MatchString(path) || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, link := range named.FindAllString(strings.ReplaceAll(string(text), "opentelemetry-proto, docs/", ""), -1) {
			if !leadsToManual(all, link) {
				t.Errorf("%s: %s is no page or heading of the manual", path, link)
			}
			seen++
		}
		return err
	})
	if err != nil || seen < 30 {
		t.Fatal(seen, "names:", err)
	}
}

// help runs a program with args and --help, in this process.
func help(program string, args []string) (output string, code int) {
	root := logbraid.NewRoot(args...)
	switch program {
	case "collector":
		root = commands.NewCollectorRoot()
	case "embedded":
		root = master.NewEmbeddedRoot()
	}
	var out strings.Builder
	root.SetOut(&out)
	root.SetErr(&out)
	code = cli.Run(context.Background(), root, append(args, "--help"))
	return out.String(), code
}

// The commands parse every command line of the manual's listings, also those that need other machines to run.
func TestDocumentedCommandLinesParse(t *testing.T) {
	line := regexp.MustCompile(`(?m)^(?:\$ )?(?:\w+=\S+ )*(?:go run \./cmd/)?(logbraid|collector|embedded) (.*)`)
	word := regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\S)+`)
	seen := 0
	for path, text := range pages(t) {
		for _, listing := range fenced.FindAllStringSubmatch(text, -1) {
			if listing[1] != "sh" && listing[1] != "console" {
				continue
			}
			for _, m := range line.FindAllStringSubmatch(strings.ReplaceAll(listing[2], "\\\n", ""), -1) {
				args := word.FindAllString(m[2], -1)
				if end := slices.IndexFunc(args, func(a string) bool { return a == "--" || strings.ContainsAny(a[:1], "#|&>") }); end >= 0 {
					args = args[:end]
				}
				usage := "Usage:\n  " + m[1]
				if len(args) > 0 && args[0][0] != '-' && args[0] != "completion" {
					usage += " " + args[0]
				}
				if out, code := help(m[1], args); code != 0 || !strings.Contains(out, usage) {
					t.Errorf("%s: %s: %.200s", path, m[0], out)
				}
				seen++
			}
		}
	}
	if seen < 30 {
		t.Errorf("only %d command lines found", seen)
	}
}

// leadsToManual reports whether a link from the repository's root names one of the pages, or a heading of one.
func leadsToManual(pages map[string]string, link string) bool {
	path, anchor, hasAnchor := strings.Cut(link, "#")
	page, exists := pages["../../"+path]
	return exists && (!hasAnchor || slices.Contains(anchors(page), anchor))
}
