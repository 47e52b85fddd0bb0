package testclient

import (
	"testing"

	"keelson.test/keelson"
)

// These are the examples of docs/testing/languages.md.

func TestOperatorSurvivesFaults(t *testing.T) {
	t.Parallel()
	cluster := keelson.Start(t, keelson.Options{Members: 3})
	startOperator(t, cluster.User(t, "operator", "system:masters"))

	conflict := cluster.Inject(t, keelson.Fault{Kind: keelson.Conflict, User: "operator", Resource: "configmaps"})
	cluster.Kill(t, keelson.Leader)
	cluster.Ready(t)

	expectReconciled(t, cluster.Config)
	conflict.Wait(t) // Fails unless the fault has hit a request.
}

func TestOperatorOnEnvtest(t *testing.T) {
	cfg := startEnvtest(t)
	env := keelson.Attach(t, cfg)
	startOperator(t, env.User(t, "operator", "system:masters"))

	lost := env.Inject(t, keelson.Fault{Kind: keelson.LoseResponse, User: "operator", Resource: "configmaps"})
	expectReconciled(t, cfg)
	lost.Wait(t)
}
