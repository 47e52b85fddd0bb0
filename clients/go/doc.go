// Package keelson gives a test a Kubernetes control plane with injected faults and a clock that can be advanced.
//
// [Start] starts a cluster for one test. [Attach] controls the API server that controller-runtime's envtest has
// started from the folder of "keelson envtest --allow-faults".
//
//	cluster := keelson.Start(t, keelson.Options{Members: 3, Manifests: []string{"config/crd"}})
//	conflict := cluster.Inject(t, keelson.Fault{Kind: keelson.Conflict, User: "operator"})
//	runOperator(t, cluster.User(t, "operator", "system:masters"))
//	conflict.Wait(t)
//	cluster.Kill(t, keelson.Leader)
//
// A function that takes a [TB] fails that test on an error, so call it from the test's goroutine. [Launch],
// [Control.Call] and [Cluster.Stop] return errors instead, for TestMain and other goroutines. Parallel tests may share
// a cluster, or each start their own.
//
// The package runs the program named by $KEELSON_BIN, or else "keelson" from the PATH or /usr/local/bin.
package keelson
