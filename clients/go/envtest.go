package keelson

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"k8s.io/client-go/rest"
)

// Envtest controls the API server of a running envtest. Of the control plane's faults, it has [Kill], [Restart] and
// [Compact].
type Envtest struct {
	*Control
	config *rest.Config
}

// Attach connects to the API server whose configuration envtest's Start has returned. KUBEBUILDER_ASSETS must be the
// folder of "keelson envtest --allow-faults". The suite still stops envtest itself.
func Attach(t TB, config *rest.Config) *Envtest {
	t.Helper()
	address, err := fetchAddress(config)
	if err != nil {
		t.Fatal(fmt.Errorf("keelson: attaching to envtest: %w", err))
	}
	control, err := newControl(address)
	check(t, err)
	return &Envtest{Control: control, config: rest.CopyConfig(config)}
}

// User returns a configuration that impersonates a user at whom faults can be aimed. The group "system:masters" grants
// all permissions; without it, RBAC applies.
func (e *Envtest) User(t TB, name string, groups ...string) *rest.Config {
	t.Helper()
	if name == "" {
		t.Fatal(errors.New("keelson: a user needs a name"))
	}
	config := rest.CopyConfig(e.config)
	config.Impersonate = rest.ImpersonationConfig{UserName: name, Groups: groups}
	return config
}

func fetchAddress(config *rest.Config) ([]byte, error) {
	if config == nil {
		return nil, errors.New("the configuration is nil; start envtest first")
	}
	transport, err := rest.TransportFor(config)
	if err != nil {
		return nil, err
	}
	client := http.Client{Transport: transport, Timeout: processTimeout}
	response, err := client.Get(strings.TrimSuffix(config.Host, "/") + "/keelson/control")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return io.ReadAll(response.Body)
	case http.StatusNotFound:
		return nil, errors.New(`the API server takes no faults; set KUBEBUILDER_ASSETS="$(keelson envtest --allow-faults)"`)
	default:
		return nil, fmt.Errorf("%s; pass the administrator's configuration", response.Status)
	}
}
