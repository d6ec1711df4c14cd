//go:build !linux

package process

import "os/exec"

// A container exists only on Linux.
type container struct{}

func findContainer(*exec.Cmd) *container { return nil }

func (*container) endsWithUs(bool) bool { return false }

func (*container) killLeftovers() {}
