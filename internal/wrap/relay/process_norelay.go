//go:build logbraid_norelay

package relay

import "os"

// subprocessSupported is false: all output is read in the supervisor, and skipinit is not linked.
const subprocessSupported = false

func relayEnv(*os.File) []string { return nil }
