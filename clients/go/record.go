package keelson

// Request is a recorded request, without its body. Fields that do not apply are zero.
type Request struct {
	ID   int    `json:"id"`
	User string `json:"user"`
	// API is "kubernetes" or "etcd".
	API string `json:"api"`
	// Master is the index of the member that received it.
	Master int `json:"master"`
	// AtMs and EndMs are the Unix times of its arrival and end, in milliseconds.
	AtMs  int64 `json:"atMs"`
	EndMs int64 `json:"endMs"`

	Verb         string `json:"verb"`
	IsWrite      bool   `json:"isWrite"`
	Group        string `json:"group"`
	Resource     string `json:"resource"`
	Subresource  string `json:"subresource"`
	Namespace    string `json:"namespace"`
	Name         string `json:"name"`
	GenerateName string `json:"generateName"`

	// Code is the server's HTTP status, even if the response was lost.
	Code int `json:"code"`
	// Revision is the resourceVersion in the response to a write.
	Revision int64 `json:"revision"`
	// IsConditional reports whether a write depended on the object's resourceVersion.
	IsConditional bool `json:"isConditional"`
	// Faults has the IDs of the faults that hit it.
	Faults []int `json:"faults"`
}

// Event is a step in the life of a fault.
type Event struct {
	// AtMs is a Unix time in milliseconds.
	AtMs int64 `json:"atMs"`
	// Type is "injected", "fired" or "healed".
	Type string `json:"type"`
	// ID and Text are those of the fault.
	ID   int    `json:"id"`
	Text string `json:"text"`
	// Request is the ID of the request for which the fault fired.
	Request int `json:"request"`
}

// Requests returns the last 10,000 requests of a user, or of each user if user is empty, oldest first.
func (c *Control) Requests(t TB, user string) []Request {
	t.Helper()
	args := arguments{}
	if user != "" {
		args["user"] = user
	}
	return call[[]Request](t, c, "faults.requests", args)
}

// Events returns the last 10,000 events, oldest first.
func (c *Control) Events(t TB) []Event {
	t.Helper()
	return call[[]Event](t, c, "faults.events", nil)
}
