// Package python carries the Python sources that a wrapped command can import without installing anything.
// It is for logbraid's own use.
package python

import "embed"

// Files are the logbraid module and the start-up hook. The patterns name files, since a directory would lose those that begin with
// an underscore.
//
//go:embed logbraid/*.py logbraid/*/*.py hook/*.py
var Files embed.FS
