//go:build !unix

package keelson

import "os/exec"

// detach does nothing on systems without process groups.
func detach(*exec.Cmd) {}
