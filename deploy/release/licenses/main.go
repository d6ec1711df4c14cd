// Licenses collects the licences and notices of the modules that Go programs link, for wheels, archives and images.
//
//	go run ./deploy/release/licenses [-platforms linux/amd64,windows/arm64] -o FILE PACKAGE...
//
// It fails if a module has no such file.
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const heading = `logbraid's programs contain Go's standard library (https://go.dev/LICENSE) and the modules below.
`

var legalName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)\b`)

// A goPackage is what "go list -json" prints for a package.
type goPackage struct {
	ImportPath string
	Dir        string
	Root       string
	Standard   bool
	Module     struct {
		Path    string
		Version string
		Main    bool
	}
}

func main() {
	platforms := flag.String("platforms", "", "GOOS/GOARCH pairs, separated by commas; by default this machine's")
	output := flag.String("o", "THIRD_PARTY_LICENSES", "the file to write")
	flag.Parse()
	text, err := collect(strings.Split(*platforms, ","), flag.Args())
	if err == nil {
		err = os.WriteFile(*output, text, 0o644)
	}
	if err != nil {
		log.Fatal(err)
	}
}

// collect returns each legal file under its title, in a fixed order.
func collect(platforms, programs []string) ([]byte, error) {
	files := map[string]string{}
	for _, platform := range platforms {
		packages, err := linkedPackages(platform, programs)
		if err != nil {
			return nil, err
		}
		for _, p := range packages {
			found := p.legalFiles()
			// Some distributions move Go's own licence out of GOROOT. The heading links to it.
			if len(found) == 0 && !p.Standard {
				return nil, fmt.Errorf("module %s has no licence file", p.Module.Path)
			}
			maps.Copy(files, found)
		}
	}
	all := []byte(heading)
	for _, title := range slices.Sorted(maps.Keys(files)) {
		text, err := os.ReadFile(files[title])
		if err != nil {
			return nil, err
		}
		all = fmt.Appendf(all, "\n======== %s ========\n\n%s", title, text)
	}
	return all, nil
}

// linkedPackages returns the packages of the programs that are outside the main module.
func linkedPackages(platform string, programs []string) ([]goPackage, error) {
	goos, goarch, _ := strings.Cut(platform, "/")
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,Dir,Root,Standard,Module")
	list.Args = append(list.Args, programs...)
	list.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+goos, "GOARCH="+goarch)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list packages: %w", err)
	}
	var packages []goPackage
	for in := json.NewDecoder(bytes.NewReader(out)); in.More(); {
		var p goPackage
		if err := in.Decode(&p); err != nil {
			return nil, fmt.Errorf("decode package list: %w", err)
		}
		if !p.Module.Main {
			packages = append(packages, p)
		}
	}
	return packages, nil
}

// legalFiles returns paths by title, from the package's directory up to its module's: code that a module has copied
// from elsewhere keeps its licence beside it.
func (p goPackage) legalFiles() map[string]string {
	files := map[string]string{}
	add := func(owner, dir string) {
		entries, _ := os.ReadDir(dir) // "go list" has just read it
		for _, e := range entries {
			if !e.IsDir() && legalName.MatchString(e.Name()) && path.Ext(e.Name()) != ".go" {
				files[owner+": "+e.Name()] = filepath.Join(dir, e.Name())
			}
		}
	}
	if p.Standard {
		add("Go", p.Root)
		return files
	}
	dir := p.Dir
	for name := p.ImportPath; strings.HasPrefix(name, p.Module.Path); name = path.Dir(name) {
		add(name+" "+p.Module.Version, dir)
		dir = filepath.Dir(dir)
	}
	return files
}
