package hook

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/controller"
)

// Lets the hook recognize a reconcile by its context.
func init() {
	keelsonReconcileID = func(ctx context.Context) string { return string(controller.ReconcileIDFromContext(ctx)) }
}
