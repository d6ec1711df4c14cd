//go:build !linux

package hermetic

func useBatchScheduling() {}
