// Package initcount simulates a user's package whose initializer has a side effect: it appends a line to the file that
// INIT_COUNT names.
package initcount

import "os"

func init() {
	if f, err := os.OpenFile(os.Getenv("INIT_COUNT"), os.O_WRONLY|os.O_APPEND, 0); err == nil {
		_, _ = f.WriteString(os.Args[0] + "\n")
		_ = f.Close()
	}
}
