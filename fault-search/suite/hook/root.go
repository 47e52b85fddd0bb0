package hook

import (
	ctrl "sigs.k8s.io/controller-runtime"
)

// Wraps the managers of ctrl.NewManager, which is a variable, wherever they are created.
func init() { ctrl.NewManager = keelsonManagers(ctrl.NewManager) }
