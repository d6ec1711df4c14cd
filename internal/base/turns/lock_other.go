//go:build !linux

package turns

import "os"

func open(*os.File, os.FileInfo) *Console { return nil }

func (c *Console) lock()   {}
func (c *Console) unlock() {}
