package units

import (
	"fmt"
	"strings"
)

// ParsePatterns parses a comma-separated list of patterns for a record.Filter. Spaces around a pattern are ignored.
func ParsePatterns(text string) ([]string, error) {
	var patterns []string
	for p := range strings.SplitSeq(text, ",") {
		p = strings.TrimSpace(p)
		if p == "" || p == "!" {
			return nil, fmt.Errorf("%q has an empty pattern", text)
		}
		patterns = append(patterns, p)
	}
	return patterns, nil
}
