//go:build unix

package keelson

import (
	"os/exec"
	"syscall"
)

// detach lets the program remove its files after a signal to the test's whole process group.
func detach(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }
