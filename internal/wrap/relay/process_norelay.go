//go:build logbraid_norelay

package relay

import "os"

// hasProcess is false: all output is read in the supervisor, and skipinit is not linked.
const hasProcess = false

func relayEnv(*os.File) []string { return nil }
