//go:build !linux

package cli

import "io"

func isJournaldFromEnv(io.Writer) bool { return false }
