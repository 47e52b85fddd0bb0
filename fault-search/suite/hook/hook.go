// Package hook is the code that `keelson chaos test` appends to one test file of each envtest package. It does nothing
// unless that command runs the tests. It must compile with Go 1.20 and controller-runtime 0.15. This file needs only
// what envtest needs; each other file is added if the module can build its imports.
package hook

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"k8s.io/client-go/rest"
)

// keelsonLagFile exists while a fault keeps a manager's cache behind.
var keelsonLagFile = os.Getenv("KEELSON_SUITE_LAG_FILE")

// keelsonWantsStacks is set if the search needs the calls that lead to each write.
var keelsonWantsStacks = os.Getenv("KEELSON_SUITE_STACKS") != ""

// keelsonReconcileID returns the ID of the reconcile that a context belongs to, or "".
var keelsonReconcileID = func(context.Context) string { return "" }

func init() {
	folder := os.Getenv("KEELSON_SUITE_CAPTURE")
	if folder == "" {
		return
	}
	if err := keelsonCapture(folder); err != nil {
		panic(err)
	}
	if !strings.Contains(strings.Join(os.Args, " "), " --ginkgo.timeout=") {
		os.Exit(0)
	}
	// The ginkgo command, which always passes that flag, waits for a report from each process.
	os.Args = append(os.Args, "--ginkgo.skip=.")
	if flag.Lookup("ginkgo.fail-on-empty") != nil {
		os.Args = append(os.Args, "--ginkgo.fail-on-empty=false")
	}
	// A server that TestMain starts is no sign of a binary without this hook.
	os.Unsetenv("KEELSON_SUITE_SOCKET")
}

// keelsonCapture saves this program and its invocation.
func keelsonCapture(parent string) error {
	folder, err := os.MkdirTemp(parent, "")
	if err != nil {
		return err
	}
	path, err := os.Executable()
	if err != nil {
		return err
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	// client-go derives the default field manager from the program's name.
	program := filepath.Join(folder, filepath.Base(path))
	if err := os.WriteFile(program, content, 0o700); err != nil {
		return err
	}
	directory, err := os.Getwd()
	if err != nil {
		return err
	}
	invocation, err := json.Marshal(map[string]any{
		"program":   program,
		"directory": directory,
		"args":      os.Args[1:],
		"env":       os.Environ(),
		"hasGinkgo": flag.Lookup("ginkgo.fail-fast") != nil,
	})
	if err != nil {
		return err
	}
	return os.WriteFile(folder+".json", invocation, 0o600)
}

// keelsonStarted returns the results of any Start method. It wraps envtest's configuration, because a reconciler may
// have the test's client.
func keelsonStarted[T, E any](result T, err E) (T, E) {
	if config, _ := any(result).(*rest.Config); config != nil && keelsonLagFile != "" {
		config.Wrap(func(next http.RoundTripper) http.RoundTripper { return keelsonTransport{next: next} })
	}
	return result, err
}

// keelsonTransport marks the requests of controllers and of a manager's informers.
type keelsonTransport struct {
	next      http.RoundTripper
	isManager bool
}

func (t keelsonTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

func (t keelsonTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	ctx := request.Context()
	caller := keelsonCallerOf(ctx)
	request = request.Clone(ctx)
	if caller.isController {
		mark := url.Values{"controller": {keelsonReconcileID(ctx)}, "site": {caller.site}}
		if keelsonWantsStacks && request.Method != http.MethodGet {
			mark.Set("stack", keelsonStack(caller.isWorker))
		}
		request.Header.Set("Keelson-Sender", mark.Encode())
	} else if caller.isInformer && t.isManager {
		request.Header.Set("Keelson-Sender", "informer")
	}
	return t.next.RoundTrip(request)
}

type keelsonCaller struct {
	isController bool
	isInformer   bool
	// isWorker is false in a goroutine that a reconcile has started.
	isWorker bool
	// site is the innermost line outside the libraries.
	site string
}

// keelsonCallerOf recognizes a controller by its context, which goroutines inherit, or by its worker's loop, which
// also covers context.TODO(). A test that calls Reconcile itself has neither.
func keelsonCallerOf(ctx context.Context) keelsonCaller {
	caller := keelsonCaller{isController: keelsonReconcileID(ctx) != ""}
	counters := make([]uintptr, 128)
	frames := runtime.CallersFrames(counters[:runtime.Callers(0, counters)])
	isInClient := false
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		switch name := frame.Function; {
		case name == "testing.tRunner", strings.HasPrefix(name, "github.com/onsi/"):
			return keelsonCaller{}
		case strings.HasSuffix(name, ".processNextWorkItem"), strings.HasSuffix(name, ".processNextItem"):
			caller.isController, caller.isWorker = true, true
		case strings.HasPrefix(name, "k8s.io/client-go/tools/cache.(*Reflector)"):
			caller.isInformer = true
		case strings.HasPrefix(name, "k8s.io/client-go/rest."):
			isInClient = true
		case strings.HasPrefix(name, "k8s.io/client-go/"), strings.HasPrefix(name, "sigs.k8s.io/controller-runtime/"):
		case isInClient && caller.site == "":
			caller.site = fmt.Sprintf("%s:%d", frame.File, frame.Line)
		}
	}
	return caller
}

// keelsonStack returns the lines of the current calls outside the libraries, innermost first. Unless this goroutine is
// a controller's worker, it continues with the goroutines that started it, because they receive its error.
func keelsonStack(isWorker bool) string {
	const maxLines, maxAncestors, maxDumpBytes = 40, 8, 64 << 20
	dump := make([]byte, 64<<10)
	size := runtime.Stack(dump, !isWorker)
	for size == len(dump) && size < maxDumpBytes {
		dump = make([]byte, 4*size)
		size = runtime.Stack(dump, !isWorker)
	}
	// Each goroutine has a heading, and two lines for each call. The last call is "created by F in goroutine N".
	all := string(dump[:size])
	var lines []string
	for rest, i := all, 0; rest != "" && i <= maxAncestors; i++ {
		goroutine, _, _ := strings.Cut(rest, "\n\n")
		for _, line := range strings.Split(goroutine, "\n\t")[1:] {
			line, _, _ = strings.Cut(line, "\n")
			line, _, _ = strings.Cut(line, " +0x")
			if len(lines) < maxLines && !strings.Contains(line, "@v") && !strings.Contains(line, "/vendor/") {
				lines = append(lines, line)
			}
		}
		_, parent, _ := strings.Cut(goroutine, " in goroutine ")
		parent, _, _ = strings.Cut(parent, "\n")
		if strings.Contains(goroutine, ".processNextWorkItem(") {
			break
		}
		_, rest, _ = strings.Cut(all, "\ngoroutine "+parent+" ")
	}
	return strings.Join(lines, "\n")
}
