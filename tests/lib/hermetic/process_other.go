//go:build !unix

package hermetic

func resetProcess() {}
