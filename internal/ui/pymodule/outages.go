package pymodule

import (
	"fmt"
	"strings"
	"sync"

	"github.com/logbraid/logbraid/internal/base/outagelog"
)

// An outageCounter makes a warning's text differ after the end of an outage. The script shows each text once, so the end would
// otherwise stay its last word during the next outage. It is safe for concurrent use.
type outageCounter struct {
	mu    sync.Mutex
	ended int
}

// label returns the text to show for a warning or for the end of an outage.
func (c *outageCounter) label(text string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if strings.Contains(text, outagelog.DurationKey) {
		c.ended++
		return text
	}
	if c.ended == 0 {
		return text
	}
	return fmt.Sprintf("%s; earlier outages: %d", text, c.ended)
}
