//go:build !unix

package filesystem

import "os"

func giveToDirOwner(*os.File) {}
