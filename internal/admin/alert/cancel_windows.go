package alert

import "os/exec"

// cancelAsGroup does nothing: on Windows a timeout kills only the shell.
func cancelAsGroup(*exec.Cmd) {}
