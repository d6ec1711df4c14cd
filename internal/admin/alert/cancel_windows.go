package alert

import "os/exec"

// killGroupOnCancel does nothing: on Windows a timeout kills only the shell.
func killGroupOnCancel(*exec.Cmd) {}
