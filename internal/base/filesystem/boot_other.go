//go:build !linux && !darwin && !windows

package filesystem

func bootID() string { return "" }
