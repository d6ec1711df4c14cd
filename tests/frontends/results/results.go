// Package results stands for a package of a program's own that opens a file when it is initialized.
package results

import "os"

// File is the file that RESULTS names, emptied; nil without the variable.
var File, _ = os.Create(os.Getenv("RESULTS"))
