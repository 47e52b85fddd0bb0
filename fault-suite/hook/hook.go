// Package hook is the code that `keelson chaos test` appends to one test file of each envtest package. It does nothing
// unless that command runs the tests. It must compile with Go 1.20 and controller-runtime 0.15.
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
	"time"

	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
)

// keelsonLagFile exists while a fault keeps a manager's cache behind.
var keelsonLagFile = os.Getenv("KEELSON_SUITE_LAG_FILE")

func init() {
	ctrl.NewManager = keelsonManagers(ctrl.NewManager)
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

type keelsonNewManager = func(*rest.Config, ctrl.Options) (ctrl.Manager, error)

// keelsonManagers wraps the transport and the cache of each manager that newManager creates.
func keelsonManagers(newManager keelsonNewManager) keelsonNewManager {
	return func(config *rest.Config, options ctrl.Options) (ctrl.Manager, error) {
		if config == nil || keelsonLagFile == "" {
			return newManager(config, options)
		}
		config = rest.CopyConfig(config)
		config.Wrap(func(next http.RoundTripper) http.RoundTripper { return keelsonTransport{next: next, isManager: true} })
		newClient := options.NewClient
		if newClient == nil {
			newClient = client.New
		}
		options.NewClient = func(config *rest.Config, options client.Options) (client.Client, error) {
			if options.Cache != nil && options.Cache.Reader != nil {
				cache := *options.Cache
				cache.Reader = keelsonReader{cache.Reader}
				options.Cache = &cache
			}
			return newClient(config, options)
		}
		return newManager(config, options)
	}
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
		id := controller.ReconcileIDFromContext(ctx)
		request.Header.Set("Keelson-Sender", fmt.Sprintf("controller=%s&site=%s", id, url.QueryEscape(caller.site)))
	} else if caller.isInformer && t.isManager {
		request.Header.Set("Keelson-Sender", "informer")
	}
	return t.next.RoundTrip(request)
}

type keelsonCaller struct {
	isController bool
	isInformer   bool
	// site is the innermost line outside the libraries.
	site string
}

// keelsonCallerOf recognizes a controller by its context, which goroutines inherit, or by its worker's loop, which
// also covers context.TODO(). A test that calls Reconcile itself has neither.
func keelsonCallerOf(ctx context.Context) keelsonCaller {
	caller := keelsonCaller{isController: controller.ReconcileIDFromContext(ctx) != ""}
	counters := make([]uintptr, 128)
	frames := runtime.CallersFrames(counters[:runtime.Callers(0, counters)])
	isInClient := false
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		switch name := frame.Function; {
		case name == "testing.tRunner", strings.HasPrefix(name, "github.com/onsi/"):
			return keelsonCaller{}
		case strings.HasSuffix(name, ".processNextWorkItem"), strings.HasSuffix(name, ".processNextItem"):
			caller.isController = true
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

// keelsonReader hides the faults of watches from tests and webhooks that read through a manager's client.
type keelsonReader struct{ cache client.Reader }

func (r keelsonReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	keelsonAwaitCache(ctx)
	return r.cache.Get(ctx, key, into, options...)
}

func (r keelsonReader) List(ctx context.Context, into client.ObjectList, options ...client.ListOption) error {
	keelsonAwaitCache(ctx)
	return r.cache.List(ctx, into, options...)
}

func keelsonAwaitCache(ctx context.Context) {
	for {
		if _, err := os.Stat(keelsonLagFile); err != nil || ctx == nil || keelsonCallerOf(ctx).isController {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}
