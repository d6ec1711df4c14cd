//go:build unix && logbraid_norelay

package embedded

const builtWithRelay = false
