package keelson

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

const (
	// processTimeout bounds the waits for the program's address and for its exit.
	processTimeout = 2 * time.Minute
	// tarballProgram is where the manual unpacks the tarball. The PATH of an IDE may lack it.
	tarballProgram = "/usr/local/bin/keelson"

	howToInstall = "Unpack the tarball of 0.6.0 or later with " +
		"`sudo tar -C /usr/local -xzf keelson-VERSION-linux-ARCH.tar.gz`, or unpack it elsewhere and set KEELSON_BIN " +
		"to its bin/keelson. `npm run package` builds the tarball in a checkout of Keelson. " +
		"The tarball needs Linux; on other systems, install the npm package"
)

// process is a running "keelson test-cluster". It exits when its input closes, and thus with the test's process.
type process struct {
	cmd    *exec.Cmd
	stdin  io.Closer
	stdout io.ReadCloser
	stderr strings.Builder
}

func startProcess() (*process, error) {
	p := &process{cmd: exec.Command(findProgram(), "test-cluster")}
	p.cmd.Stderr = &p.stderr
	p.cmd.WaitDelay = 10 * time.Second
	detach(p.cmd)
	var err error
	if p.stdin, err = p.cmd.StdinPipe(); err != nil {
		return nil, fmt.Errorf("keelson: %w", err)
	}
	if p.stdout, err = p.cmd.StdoutPipe(); err != nil {
		return nil, fmt.Errorf("keelson: %w", err)
	}
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("keelson: cannot run the program: %w\n%s", err, howToInstall)
	}
	return p, nil
}

func findProgram() string {
	if program := os.Getenv("KEELSON_BIN"); program != "" {
		return program
	}
	for _, name := range []string{"keelson", tarballProgram} {
		if program, err := exec.LookPath(name); err == nil {
			return program
		}
	}
	return "keelson"
}

// connect reads the address of the control interface.
func (p *process) connect(ctx context.Context) (*Control, error) {
	ctx, cancel := context.WithTimeout(ctx, processTimeout)
	defer cancel()
	lines := make(chan []byte, 1)
	go func() {
		scanner := bufio.NewScanner(p.stdout)
		scanner.Scan()
		lines <- scanner.Bytes()
	}()
	select {
	case line := <-lines:
		if len(line) == 0 {
			return nil, fmt.Errorf("keelson: %s is too old, or failed to start\n%s", p.cmd.Path, howToInstall)
		}
		return newControl(line)
	case <-ctx.Done():
		_ = p.cmd.Process.Kill() // It has no files yet, and may have exited.
		return nil, fmt.Errorf("keelson: waiting for %s: %w", p.cmd.Path, ctx.Err())
	}
}

// stop waits for the program to exit, and reports its output if it has failed.
func (p *process) stop() error {
	_ = p.stdin.Close() // Wait reports the outcome.
	timer := time.AfterFunc(processTimeout, func() { _ = p.cmd.Process.Kill() })
	defer timer.Stop()
	if err := p.cmd.Wait(); err != nil {
		return fmt.Errorf("keelson: %s: %w\n%s", p.cmd, err, strings.TrimSpace(p.stderr.String()))
	}
	return nil
}
