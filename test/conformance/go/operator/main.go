// Command operator is the failover test's client for controller-runtime and client-go, with their default settings.
package main

import (
	"context"
	"log"
	"os"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"keelson.test/conformance/internal/report"
)

func main() {
	ctrl.SetLogger(klog.Background())
	if err := run(os.Args[1] == "replica", os.Getenv("NAMESPACE")); err != nil {
		log.Fatal(err)
	}
}

func run(isReplica bool, namespace string) error {
	mgr, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Cache: cache.Options{
			DefaultNamespaces:    map[string]cache.Config{namespace: {}},
			DefaultLabelSelector: labels.SelectorFromSet(labels.Set{"item": "true"}),
		},
		Metrics:                 metrics.Options{BindAddress: "0"},
		LeaderElection:          isReplica,
		LeaderElectionID:        "leader",
		LeaderElectionNamespace: namespace,
	})
	if err != nil {
		return err
	}
	if isReplica {
		err = addReplica(mgr)
	} else {
		err = addObserver(mgr)
	}
	if err != nil {
		return err
	}
	return mgr.Start(ctrl.SetupSignalHandler())
}

func addObserver(mgr manager.Manager) error {
	return mgr.Add(periodically(func(ctx context.Context) error {
		var list corev1.ConfigMapList
		if err := mgr.GetCache().List(ctx, &list); err != nil {
			return err
		}
		values := map[string]string{}
		for _, item := range list.Items {
			values[item.Name] = item.Data["value"]
		}
		report.Cache(values)
		return nil
	}))
}

func addReplica(mgr manager.Manager) error {
	api := mgr.GetClient()
	err := ctrl.NewControllerManagedBy(mgr).For(&corev1.ConfigMap{}).Complete(reconcile.AsReconciler(api, copier{api}))
	if err != nil {
		return err
	}
	return mgr.Add(periodically(func(context.Context) error {
		report.Leading(time.Now())
		return nil
	}))
}

type copier struct{ api client.Client }

func (c copier) Reconcile(ctx context.Context, item *corev1.ConfigMap) (ctrl.Result, error) {
	if item.Data["copy"] == item.Data["value"] {
		return ctrl.Result{}, nil
	}
	item.Data["copy"] = item.Data["value"]
	return ctrl.Result{}, client.IgnoreNotFound(c.api.Update(ctx, item))
}

// periodically repeats a step while the manager leads, or always if it holds no election.
func periodically(step func(context.Context) error) manager.RunnableFunc {
	return func(ctx context.Context) error {
		return wait.PollUntilContextCancel(ctx, report.Period, true, func(ctx context.Context) (bool, error) {
			return false, step(ctx)
		})
	}
}
