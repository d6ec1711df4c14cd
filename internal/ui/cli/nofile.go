package cli

import (
	"slices"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// DescribeNoFile returns a summary's line about n records that no file handler of a log directory took.
func DescribeNoFile(n uint64, dir string) string {
	line := text.FormatCount(n) + " records reached no file: no file handler matches them"
	if n == 1 {
		line = "1 record reached no file: no file handler matches it"
	}
	handlers, known := layout.ReadHandlers(dir)
	hasJSON := slices.ContainsFunc(handlers, func(h layout.FileHandler) bool { return h.JSON && !h.Former })
	if known && !hasJSON {
		line += "; add the handler default:// to keep every record"
	}
	return line
}
