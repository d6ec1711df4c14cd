package groups

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// The web framework gin prints a frame's location first, and its function without the package:
//
//	/src/shop/cart.go:22 (0x8403a7)
//		addItem: cart[id] = 1           only where the source file is readable

var (
	ginLocation = lazyregexp.New(`^(.+\.(?:go|s)):\d+ \(0x[0-9a-f]+\)$`)
	// goRuntimeFile matches a file that shows where the standard library is. After a build with -trimpath, that prefix is empty.
	goRuntimeFile = lazyregexp.New(`^(.*/)?runtime/(?:panic\.go|asm_\w+\.s)$`)
)

// parseGinFrames returns the frames of a panic that gin has recovered, without those of Go's standard library.
// Such a panic is grouped by its message too. Where gin cannot read the source, frames name only files, so panics with
// the same message in the same files are one group.
func parseGinFrames(stack string) (frames []frame) {
	if !strings.Contains(stack, " (0x") {
		return nil
	}
	afterLocation := false
	for raw := range strings.Lines(stack) {
		line := strings.TrimSpace(raw)
		location := ginLocation.FindStringSubmatch(line)
		function, statement, hasSource := strings.Cut(line, ": ")
		switch {
		case location != nil:
			frames = append(frames, frame{file: location[1]})
		case afterLocation && hasSource:
			last := &frames[len(frames)-1]
			last.function = generatedSuffix.ReplaceAllString(function, "$1")
			last.statement = statement
		}
		afterLocation = location != nil
	}
	return withoutGoStdlib(frames)
}

// withoutGoStdlib removes the frames of the standard library by their paths.
func withoutGoStdlib(frames []frame) []frame {
	root := ""
	for _, f := range frames {
		if m := goRuntimeFile.FindStringSubmatch(f.file); m != nil {
			root = m[1]
		}
	}
	return slices.DeleteFunc(frames, func(f frame) bool {
		path, inRoot := strings.CutPrefix(f.file, root)
		return inRoot && goStdlibFunction.MatchString(path) // like a function's name, the path begins with the package
	})
}
