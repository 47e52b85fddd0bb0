package keelson

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// Options configure a cluster. The zero value is one member in memory, with one simulated node.
type Options struct {
	// EmulatedVersion is the Kubernetes release, such as "1.37".
	EmulatedVersion string `json:"emulatedVersion,omitempty"`
	// Members is the number of store members, each with an API server.
	Members int `json:"members,omitempty"`
	// Nodes is the number of simulated nodes.
	Nodes *int `json:"nodes,omitempty"`
	// Manifests are files or folders, such as those of CRDs, that are applied at the start.
	Manifests []string `json:"manifests,omitempty"`
	// Flags are flags of the API servers, without the dashes.
	Flags map[string]string `json:"flags,omitempty"`
	// Seed repeats names and UIDs, and stops the clock except for [Control.Advance].
	Seed *uint32 `json:"seed,omitempty"`
	// DataDir keeps the data for a later start.
	DataDir string `json:"dataDir,omitempty"`
	// LogFile receives the servers' logs.
	LogFile string `json:"logFile,omitempty"`
	// Extra has further options by their names in the control interface, such as "fork".
	Extra map[string]any `json:"-"`
}

// MarshalJSON encodes the options for the control interface.
func (o Options) MarshalJSON() ([]byte, error) {
	type plain Options
	return marshalWith(plain(o), o.Extra)
}

// Cluster is a control plane in a child process, which does not outlive the test's process.
type Cluster struct {
	*Control `json:"-"`
	// Config is the administrator's configuration. It leads to any running API server.
	Config *rest.Config `json:"-"`
	// Kubeconfig is the path of a file with the same configuration.
	Kubeconfig string `json:"kubeconfig"`
	// URLs has the address of each member's API server.
	URLs []string `json:"urls"`
	// EtcdEndpoints has the address of each member's etcd API.
	EtcdEndpoints []string `json:"etcdEndpoints"`

	process  *process
	stopOnce sync.Once
}

// Start starts a cluster, and stops it when the test and its subtests have finished.
func Start(t TB, options Options) *Cluster {
	t.Helper()
	cluster, err := Launch(context.Background(), options)
	check(t, err)
	t.Cleanup(func() {
		t.Helper()
		check(t, cluster.Stop())
	})
	return cluster
}

// Launch starts a cluster that the caller stops with [Cluster.Stop]. The context applies only to the start.
func Launch(ctx context.Context, options Options) (*Cluster, error) {
	p, err := startProcess()
	if err != nil {
		return nil, err
	}
	cluster := &Cluster{process: p}
	if err := cluster.start(ctx, options); err != nil {
		return nil, errors.Join(err, cluster.Stop())
	}
	return cluster, nil
}

func (c *Cluster) start(ctx context.Context, options Options) (err error) {
	if c.Control, err = c.process.connect(ctx); err != nil {
		return err
	}
	if err := c.Call(ctx, "start", options, c); err != nil {
		return err
	}
	c.Config, err = loadConfig(c.Kubeconfig)
	return err
}

// Stop stops the cluster and removes its temporary files. Further calls do nothing.
func (c *Cluster) Stop() (err error) {
	c.stopOnce.Do(func() { err = c.process.stop() })
	return err
}

// User returns the configuration of a user at whom faults can be aimed. The group "system:masters" grants all
// permissions; without it, RBAC applies.
func (c *Cluster) User(t TB, name string, groups ...string) *rest.Config {
	t.Helper()
	config, err := loadConfig(c.KubeconfigOf(t, name, groups...))
	check(t, err)
	return config
}

// KubeconfigOf is like [Cluster.User], but returns the path of a kubeconfig for another program.
func (c *Cluster) KubeconfigOf(t TB, name string, groups ...string) string {
	t.Helper()
	return call[string](t, c.Control, "kubeconfigOf", arguments{"name": name, "groups": nonNil(groups)})
}

// EtcdEndpointsOf returns an etcd endpoint of each member, whose calls get the user's faults.
func (c *Cluster) EtcdEndpointsOf(t TB, user string) []string {
	t.Helper()
	return call[[]string](t, c.Control, "faults.etcdEndpointsOf", arguments{"user": user})
}

// Apply applies YAML or JSON text, and waits until the kinds that it defines are served.
func (c *Cluster) Apply(t TB, manifests string) {
	t.Helper()
	call[any](t, c.Control, "apply", arguments{"manifests": manifests})
}

// ApplyFiles is like [Cluster.Apply] for files and folders, relative to the working directory at the cluster's start.
func (c *Cluster) ApplyFiles(t TB, paths ...string) {
	t.Helper()
	call[any](t, c.Control, "applyFiles", arguments{"paths": nonNil(paths)})
}

// Leader waits for the store to have a leader, and returns its index in URLs.
func (c *Cluster) Leader(t TB) int {
	t.Helper()
	return call[int](t, c.Control, "faults.leader", nil)
}

// StopMember cleanly stops a member and its API server.
func (c *Cluster) StopMember(t TB, index int) {
	t.Helper()
	call[any](t, c.Control, "stopMember", arguments{"index": index})
}

// StartMember starts a stopped member again, with its data.
func (c *Cluster) StartMember(t TB, index int) {
	t.Helper()
	call[any](t, c.Control, "startMember", arguments{"index": index})
}

func loadConfig(kubeconfig string) (*rest.Config, error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("keelson: %w", err)
	}
	// The default of five requests a second would slow tests down.
	config.QPS = 1000
	config.Burst = 2000
	return config, nil
}

// nonNil returns a slice that is encoded as a list even if it is empty.
func nonNil[T any](items []T) []T { return append([]T{}, items...) }
