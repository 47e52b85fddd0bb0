package keelson

import (
	"log"
	"time"
)

// InjectedFault is the handle of a fault.
type InjectedFault struct {
	// ID names the fault in a [Request] or [Event].
	ID int `json:"id"`
	// Text is a one-line description.
	Text string `json:"text"`
	// Masters has the indexes of the members that a fault of the control plane has hit.
	Masters []int `json:"masters"`
	// Warning says why the fault could not fire when it was injected. It is empty for other faults.
	Warning string `json:"warning,omitempty"`

	control *Control
}

// Inject returns when the fault is in effect. It lasts until it is spent or healed, even beyond the test.
// A fault that cannot fire is injected all the same, and its Warning is written to the test's log.
func (c *Control) Inject(t TB, fault Fault) *InjectedFault {
	t.Helper()
	injected := call[InjectedFault](t, c, "faults.inject", arguments{"fault": fault})
	injected.control = c
	if injected.Warning != "" {
		warn(t, "keelson: warning: "+injected.Warning)
	}
	return &injected
}

// warn does not require Log of a [TB], because a new method would break the types that implement it.
func warn(t TB, text string) {
	t.Helper()
	if logger, ok := t.(interface{ Log(args ...any) }); ok {
		logger.Log(text)
	} else {
		log.Print(text)
	}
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
