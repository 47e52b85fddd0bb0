// Package testclient uses the module in clients/go. With the argument "drive", its test binary runs the calls of
// ../../test-clients/scenarios.ts instead of its tests, which saves linking a second program.
package testclient

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"keelson.test/conformance/internal/jsonlines"
	"keelson.test/keelson"
)

func TestMain(m *testing.M) {
	if slices.Contains(os.Args, "drive") {
		jsonlines.Serve((&driver{faults: map[int]*keelson.InjectedFault{}}).answer)
		return
	}
	m.Run()
}

type request struct {
	Method string
	Args   json.RawMessage
}

// driver is the keelson.TB of its own calls.
type driver struct {
	cluster *keelson.Cluster
	faults  map[int]*keelson.InjectedFault
	webhook *keelson.LocalServer
}

func (*driver) Helper()           {}
func (*driver) Cleanup(func())    {}
func (*driver) Fatal(args ...any) { panic(fmt.Sprint(args...)) }

func (t *driver) answer(r request) (reply map[string]any, _ error) {
	defer func() {
		if failure := recover(); failure != nil {
			reply = map[string]any{"error": strings.TrimPrefix(fmt.Sprint(failure), "keelson: ")}
		}
	}()
	return map[string]any{"result": t.run(r)}, nil
}

type arguments struct {
	Name, User, Manifests string
	Groups, Paths         []string
	ID, Index             int
	Ms, TimeoutMs         time.Duration
	Fault, Target         json.RawMessage
}

func (t *driver) run(r request) any {
	c := t.cluster
	args := decode[arguments](r.Args)
	switch r.Method {
	case "start":
		t.cluster = keelson.Start(t, decode[keelson.Options](r.Args))
		return t.cluster.Kubeconfig
	case "kubeconfigOf":
		return c.KubeconfigOf(t, args.Name, args.Groups...)
	case "apply":
		c.Apply(t, args.Manifests)
	case "applyFiles":
		c.ApplyFiles(t, args.Paths...)
	case "now":
		return c.Now(t).UnixMilli()
	case "advance":
		c.Advance(t, args.Ms*time.Millisecond)
	case "stopMember":
		c.StopMember(t, args.Index)
	case "startMember":
		c.StartMember(t, args.Index)
	case "routeService":
		c.RouteService(t, decode[keelson.ServiceRoute](r.Args))
	case "addWebhook":
		t.webhook = c.AddWebhook(t, decode[keelson.Webhook](r.Args))
		return t.webhook.CertDir
	case "removeServer":
		t.webhook.Remove(t)
	default:
		return t.runFaults(r.Method, args)
	}
	return nil
}

func (t *driver) runFaults(method string, args arguments) any {
	c := t.cluster
	switch method {
	case "kill":
		if args.Target[0] == '[' {
			return c.Kill(t, decode[keelson.Members](args.Target))
		}
		return c.Kill(t, decode[keelson.Role](args.Target))
	case "fired":
		return t.faults[args.ID].Fired(t)
	case "faults.inject":
		fault := c.Inject(t, decodeFault(args.Fault))
		t.faults[fault.ID] = fault
		return fault
	case "faults.wait":
		t.faults[args.ID].WaitWithin(t, args.TimeoutMs*time.Millisecond)
	case "faults.heal":
		if args.ID == 0 {
			c.Heal(t)
		} else {
			t.faults[args.ID].Heal(t)
		}
	case "faults.leader":
		return c.Leader(t)
	case "faults.ready":
		c.Ready(t)
	case "faults.active":
		return c.Active(t)
	case "faults.events":
		return c.Events(t)
	case "faults.requests":
		return c.Requests(t, args.User)
	case "faults.etcdEndpointsOf":
		return c.EtcdEndpointsOf(t, args.User)
	default:
		t.Fatal("the driver lacks ", method)
	}
	return nil
}

func decodeFault(text json.RawMessage) keelson.Fault {
	fault := decode[keelson.Fault](text)
	converted := decode[struct {
		ForMs, Ms time.Duration
		Times     any
	}](text)
	fault.For = converted.ForMs * time.Millisecond
	fault.Delay = converted.Ms * time.Millisecond
	switch times := converted.Times.(type) {
	case float64:
		fault.Times = int(times)
	case string:
		fault.Times = keelson.Always
	}
	return fault
}

func decode[T any](text json.RawMessage) (value T) {
	if err := json.Unmarshal(text, &value); err != nil {
		panic(err)
	}
	return value
}
