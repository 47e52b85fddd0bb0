package hook

import (
	"context"
	"net/http"
	"os"
	"time"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
)

type keelsonNewManager = func(*rest.Config, manager.Options) (manager.Manager, error)

// keelsonManagers wraps the transport and the cache of each manager that newManager creates.
func keelsonManagers(newManager keelsonNewManager) keelsonNewManager {
	return func(config *rest.Config, options manager.Options) (manager.Manager, error) {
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
