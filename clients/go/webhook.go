package keelson

import admissionv1 "k8s.io/api/admissionregistration/v1"

// Webhook describes a webhook that the test serves on 127.0.0.1.
type Webhook struct {
	// Type is "validating", "mutating" or "conversion".
	Type string `json:"type"`
	// Port is the local port. The default is a free one.
	Port int `json:"port,omitempty"`
	// Path is the URL's path.
	Path string `json:"path,omitempty"`
	// Rules select the requests of an admission webhook.
	Rules []admissionv1.RuleWithOperations `json:"rules,omitempty"`
	// CRD is the name of a conversion webhook's CustomResourceDefinition.
	CRD string `json:"crd,omitempty"`
	// Extra has further fields of an admission webhook, such as "failurePolicy".
	Extra map[string]any `json:"-"`
}

// MarshalJSON encodes the webhook for the control interface.
func (w Webhook) MarshalJSON() ([]byte, error) {
	type plain Webhook
	return marshalWith(plain(w), w.Extra)
}

// ServiceRoute routes the API servers' calls of a Service to 127.0.0.1.
type ServiceRoute struct {
	// Namespace is "default" if it is empty.
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
	// Port is the local port. The default is a free one.
	Port int `json:"port,omitempty"`
}

// LocalServer has the port and certificate with which the test must serve a webhook or Service.
type LocalServer struct {
	ID   int `json:"id"`
	Port int `json:"port"`
	// CertDir has tls.crt, tls.key and ca.crt, as controller-runtime's webhook server expects them.
	CertDir string `json:"certDir"`

	control *Control
}

// AddWebhook registers a webhook, and returns when every running API server calls it.
func (c *Cluster) AddWebhook(t TB, webhook Webhook) *LocalServer {
	t.Helper()
	server := call[LocalServer](t, c.Control, "addWebhook", webhook)
	server.control = c.Control
	return &server
}

// RouteService routes an existing Service, for its webhooks and APIServices. The cluster needs a simulated node.
func (c *Cluster) RouteService(t TB, route ServiceRoute) *LocalServer {
	t.Helper()
	server := call[LocalServer](t, c.Control, "routeService", route)
	server.control = c.Control
	return &server
}

// Remove removes the registration, and returns when no API server calls the port any more.
func (s *LocalServer) Remove(t TB) {
	t.Helper()
	call[any](t, s.control, "removeServer", arguments{"id": s.ID})
}
