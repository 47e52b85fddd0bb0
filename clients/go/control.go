package keelson

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	interfaceVersion = "v1"
	// callTimeout exceeds the cluster's own deadlines, whose errors say more.
	callTimeout = 10 * time.Minute
)

// httpClient has its own transport, because a test may replace the default one.
var httpClient = &http.Client{Transport: &http.Transport{}, Timeout: callTimeout}

// TB is the part of [testing.TB] that this package uses. Ginkgo's GinkgoT() implements it too.
type TB interface {
	Helper()
	Fatal(args ...any)
	Cleanup(func())
}

// Error is a failure that the cluster has reported.
type Error struct {
	// Reason is InvalidArgument, Rejected, Failed, UnknownMethod or Unauthorized.
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Status is the API server's response if Reason is Rejected.
	Status *metav1.Status `json:"status,omitempty"`
}

// Error returns the cluster's message.
func (e *Error) Error() string { return "keelson: " + e.Message }

// Unwrap returns the API server's error, if any, for functions such as [apierrors.IsInvalid].
func (e *Error) Unwrap() error {
	if e.Status == nil {
		return nil
	}
	return &apierrors.StatusError{ErrStatus: *e.Status}
}

// Control injects faults and moves the clock. It is part of [Cluster] and [Envtest].
type Control struct {
	url   string
	token string
}

type arguments = map[string]any

// newControl parses the address that the program has announced.
func newControl(announced []byte) (*Control, error) {
	var address struct {
		URL, Token, Keelson string
		Versions            []string
	}
	if err := json.Unmarshal(announced, &address); err != nil {
		return nil, fmt.Errorf("keelson: the program announced no control interface: %w", err)
	}
	for _, version := range address.Versions {
		if version == interfaceVersion {
			return &Control{url: address.URL + "/" + version + "/", token: address.Token}, nil
		}
	}
	return nil, fmt.Errorf("keelson: release %s does not serve the control interface %s; use the module of that release",
		address.Keelson, interfaceVersion)
}

// Call calls any method of the control interface with args as JSON, and decodes its result into result. Both may be
// nil. A failure that the cluster reports is an [*Error].
func (c *Control) Call(ctx context.Context, method string, args, result any) error {
	reply := struct {
		Result any
		Error  *Error
	}{Result: result}
	if err := c.post(ctx, method, args, &reply); err != nil {
		return fmt.Errorf("keelson: calling %s: %w", method, err)
	}
	if reply.Error != nil {
		return reply.Error
	}
	return nil
}

func (c *Control) post(ctx context.Context, method string, args, reply any) error {
	if args == nil {
		args = arguments{}
	}
	body, err := json.Marshal(args)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url+method, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	request.Header.Set("Content-Type", "application/json")
	response, err := httpClient.Do(request)
	if err != nil {
		return fmt.Errorf("the cluster has stopped or does not respond: %w", err)
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(reply)
}

// Advance moves the clock of the API servers and built-in controllers, and returns when everything due has run. It does
// not move the clock of the test's process.
func (c *Control) Advance(t TB, d time.Duration) {
	t.Helper()
	call[any](t, c, "advance", arguments{"ms": milliseconds(d)})
}

// Now returns the time of the API servers.
func (c *Control) Now(t TB) time.Time {
	t.Helper()
	return time.UnixMilli(call[int64](t, c, "now", nil))
}

// call returns the result of a method, or fails the test.
func call[Result any](t TB, c *Control, method string, args any) Result {
	t.Helper()
	var result Result
	check(t, c.Call(context.Background(), method, args, &result))
	return result
}

func check(t TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// milliseconds rounds up, so that a short duration is not mistaken for an absent one.
func milliseconds(d time.Duration) int64 {
	if d%time.Millisecond > 0 {
		return d.Milliseconds() + 1
	}
	return d.Milliseconds()
}

// marshalWith encodes a struct as a JSON object, and adds or replaces the fields in extra.
func marshalWith(value any, extra map[string]any) ([]byte, error) {
	encoded, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	var fields map[string]any
	if err := json.Unmarshal(encoded, &fields); err != nil {
		return nil, err
	}
	for name, field := range extra {
		fields[name] = field
	}
	return json.Marshal(fields)
}
