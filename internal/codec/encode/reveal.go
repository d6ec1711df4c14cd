package encode

import (
	"os"
	"strconv"
	"strings"
)

// Settings lists the encoder's variables, so that they are validated with a publisher's.
type Settings struct {
	RevealValues bool `envconfig:"LOGBRAID_REVEAL_VALUES"`
}

// revealsFromEnv reports whether the rule of hidden.go is turned off. It is called only for a part that may be hidden or masked.
//
// The setting belongs to the process and not to a Config: it must reach a program that builds its Config in code, and the
// values that are encoded before there is a publisher, such as the fields of a task.
func revealsFromEnv() bool {
	text := strings.TrimSpace(os.Getenv("LOGBRAID_REVEAL_VALUES"))
	if text == "" {
		return false // ParseBool would allocate an error
	}
	reveal, _ := strconv.ParseBool(strings.ToLower(text))
	return reveal
}
