package shell

import (
	"os"
	"path/filepath"
	"runtime"
)

// ExpandPattern returns the files that an argument such as logs\*.jsonl names on Windows, whose shells leave that to the
// program. It returns arg itself on other systems, if a file has that very name, or if nothing matches.
func ExpandPattern(arg string) []string {
	if runtime.GOOS != "windows" {
		return []string{arg}
	}
	if _, err := os.Lstat(arg); err == nil {
		return []string{arg}
	}
	matches, err := filepath.Glob(arg)
	if err != nil || len(matches) == 0 {
		return []string{arg}
	}
	return matches
}
