package testclient

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

const (
	objectName = "settings"
	patience   = 2 * time.Minute
)

func init() { ctrl.SetLogger(klog.Background()) }

func startEnvtest(t *testing.T) *rest.Config {
	env := &envtest.Environment{}
	config, err := env.Start()
	must(t, err)
	t.Cleanup(func() { must(t, env.Stop()) })
	return config
}

// startOperator runs a manager that fills in one ConfigMap, and returns when it leads.
func startOperator(t *testing.T, config *rest.Config) {
	mgr, err := ctrl.NewManager(config, ctrl.Options{
		Metrics:                 metrics.Options{BindAddress: "0"},
		LeaderElection:          true,
		LeaderElectionID:        "operator",
		LeaderElectionNamespace: "default",
		LeaseDuration:           new(2 * patience),
		RenewDeadline:           new(patience),
	})
	must(t, err)
	_, err = mgr.GetCache().GetInformer(t.Context(), &corev1.ConfigMap{})
	must(t, err)
	must(t, ctrl.NewControllerManagedBy(mgr).Named(t.Name()).For(&corev1.ConfigMap{}).Complete(fill(mgr.GetClient())))
	stopped := make(chan error, 1)
	go func() { stopped <- mgr.Start(t.Context()) }()
	t.Cleanup(func() { must(t, <-stopped) })
	select {
	case <-mgr.Elected():
	case <-time.After(patience):
		t.Fatal("the operator was not elected")
	}
}

func fill(api client.Client) reconcile.Func {
	return func(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
		var object corev1.ConfigMap
		if err := api.Get(ctx, request.NamespacedName, &object); err != nil || object.Name != objectName {
			return ctrl.Result{}, client.IgnoreNotFound(err)
		}
		object.Data = map[string]string{"color": "blue"}
		return ctrl.Result{}, api.Update(ctx, &object)
	}
}

// expectReconciled creates the ConfigMap, and waits for its data.
func expectReconciled(t *testing.T, config *rest.Config) {
	api, err := client.New(config, client.Options{})
	must(t, err)
	object := &corev1.ConfigMap{ObjectMeta: ctrl.ObjectMeta{Namespace: "default", Name: objectName}}
	must(t, api.Create(t.Context(), object))
	must(t, wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, patience, true,
		func(ctx context.Context) (bool, error) {
			return api.Get(ctx, client.ObjectKeyFromObject(object), object) == nil && object.Data != nil, nil
		}))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
