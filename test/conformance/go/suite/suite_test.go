// Package suite is an envtest suite for `keelson chaos test`. Its controller gives each ConfigMap a Secret.
package suite

import (
	"context"
	"log"
	"os"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

// The tests share both clients with the controller.
var cached, direct client.Client

type reconciler struct{ reader client.Reader }

func (r reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var parent corev1.ConfigMap
	if err := r.reader.Get(ctx, request.NamespacedName, &parent); err != nil || parent.Data != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	// Only its context shows that this write is a controller's, and only its stack shows that of the next.
	err := logged(client.IgnoreAlreadyExists(createSecret(ctx, &parent)))
	if err != nil && os.Getenv("DROPS_ERRORS") == "" {
		return ctrl.Result{}, err
	}
	parent.Data = map[string]string{"ready": "true"}
	return ctrl.Result{}, logged(direct.Update(context.TODO(), &parent))
}

func createSecret(ctx context.Context, parent *corev1.ConfigMap) error {
	created := make(chan error)
	go func() {
		created <- cached.Create(ctx, &corev1.Secret{ObjectMeta: ctrl.ObjectMeta{Namespace: parent.Namespace, Name: parent.Name}})
	}()
	return <-created
}

func logged(err error) error {
	if status, ok := err.(apierrors.APIStatus); ok {
		log.Printf("the controller got %d", status.Status().Code)
	}
	return err
}

func TestMain(m *testing.M) {
	environment := &envtest.Environment{ControlPlaneStartTimeout: 2 * time.Minute, ControlPlaneStopTimeout: time.Minute}
	config, err := environment.Start()
	must(err)
	direct, err = client.New(config, client.Options{})
	must(err)
	mgr, err := ctrl.NewManager(config, ctrl.Options{
		Cache:   cache.Options{DefaultNamespaces: map[string]cache.Config{"default": {}}},
		Metrics: metrics.Options{BindAddress: "0"},
	})
	must(err)
	cached = mgr.GetClient()
	must(ctrl.NewControllerManagedBy(mgr).For(&corev1.ConfigMap{}).Complete(reconciler{cached}))
	ctx, cancel := context.WithCancel(context.Background())
	go func() { must(mgr.Start(ctx)) }()
	mgr.GetCache().WaitForCacheSync(ctx)
	m.Run()
	cancel()
	must(environment.Stop())
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func provision(ctx context.Context) error {
	parent := &corev1.ConfigMap{ObjectMeta: ctrl.ObjectMeta{Namespace: "default", GenerateName: "parent-"}}
	if err := cached.Create(ctx, parent); err != nil {
		return err
	}
	key := client.ObjectKeyFromObject(parent)
	err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
		return cached.Get(ctx, key, parent) == nil && parent.Data != nil, nil
	})
	if err != nil {
		return err
	}
	if err = direct.Get(ctx, key, &corev1.Secret{}); err != nil {
		time.Sleep(2 * time.Second) // A controller would have retried by now.
	}
	return err
}

func TestPlain(t *testing.T) {
	for _, name := range []string{"a", "b", "c", "d"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if err := provision(t.Context()); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// As in Kubebuilder's scaffold, nothing would retry this call.
func TestCallsReconcile(t *testing.T) {
	parent := &corev1.ConfigMap{ObjectMeta: ctrl.ObjectMeta{Namespace: "kube-public", Name: "parent"}}
	must(direct.Create(t.Context(), parent))
	_, err := reconciler{direct}.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(parent)})
	must(err)
}

func TestSpecs(t *testing.T) { ginkgo.RunSpecs(t, "Suite") }

var _ = ginkgo.It("creates a Secret (once)", ginkgo.FlakeAttempts(2), func(ctx context.Context) {
	if err := provision(ctx); err != nil {
		ginkgo.Fail(err.Error())
	}
})
