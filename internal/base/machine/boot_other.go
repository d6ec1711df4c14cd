//go:build !linux && !darwin && !windows

package machine

func bootID() string { return "" }
