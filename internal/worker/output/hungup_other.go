//go:build !unix

package output

import "os"

// WaitHangUp always reports false: on these systems only a write detects that a pipe's reader is gone.
func WaitHangUp(*os.File) bool { return false }

// IsHungUp always reports false, too.
func IsHungUp(*os.File) bool { return false }

func pollHangUp(_, _ *os.File, _ int) bool { return false }
