package keelson

import "time"

// InjectedFault is the handle of a fault.
type InjectedFault struct {
	// ID names the fault in a [Request] or [Event].
	ID int `json:"id"`
	// Text is a one-line description.
	Text string `json:"text"`
	// Masters has the indexes of the members that a fault of the control plane has hit.
	Masters []int `json:"masters"`

	control *Control
}

// Inject returns when the fault is in effect. It lasts until it is spent or healed, even beyond the test.
func (c *Control) Inject(t TB, fault Fault) *InjectedFault {
	t.Helper()
	injected := call[InjectedFault](t, c, "faults.inject", arguments{"fault": fault})
	injected.control = c
	return &injected
}

// Kill injects the fault [Kill].
func (c *Control) Kill(t TB, target Target) *InjectedFault {
	t.Helper()
	return c.Inject(t, Fault{Kind: Kill, Target: target})
}

// Heal heals all faults, and waits until every member serves.
func (c *Control) Heal(t TB) {
	t.Helper()
	call[any](t, c, "faults.heal", nil)
}

// Ready waits until every member serves that is neither killed nor frozen.
func (c *Control) Ready(t TB) {
	t.Helper()
	call[any](t, c, "faults.ready", nil)
}

// Active returns the faults that are in effect or waiting for a request, oldest first.
func (c *Control) Active(t TB) []*InjectedFault {
	t.Helper()
	active := call[[]*InjectedFault](t, c, "faults.active", nil)
	for _, fault := range active {
		fault.control = c
	}
	return active
}

// Fired returns the number of requests that the fault has hit so far, or 1 for a fault of the control plane.
func (f *InjectedFault) Fired(t TB) int {
	t.Helper()
	return call[struct{ Fired int }](t, f.control, "faults.get", arguments{"id": f.ID}).Fired
}

// Wait waits until the fault has fired, and fails the test after 30 seconds.
func (f *InjectedFault) Wait(t TB) {
	t.Helper()
	call[any](t, f.control, "faults.wait", arguments{"id": f.ID})
}

// WaitWithin is like [InjectedFault.Wait] with another timeout, of at most five minutes.
func (f *InjectedFault) WaitWithin(t TB, timeout time.Duration) {
	t.Helper()
	call[any](t, f.control, "faults.wait", arguments{"id": f.ID, "timeoutMs": milliseconds(timeout)})
}

// Heal ends the fault, without waiting for restarted members. Further calls do nothing.
func (f *InjectedFault) Heal(t TB) {
	t.Helper()
	call[any](t, f.control, "faults.heal", arguments{"id": f.ID})
}
