package keelson

import "time"

// Kind names a fault. The program checks it, so a kind of a newer release works as a string.
type Kind string

// Faults of the control plane.
const (
	Kill       Kind = "kill"        // Crashes the target until it is healed.
	Freeze     Kind = "freeze"      // Suspends the target, whose connections stay open.
	Partition  Kind = "partition"   // Separates the target from the other members.
	LoseQuorum Kind = "lose-quorum" // Crashes members until no majority runs.
	FillDisk   Kind = "fill-disk"   // Makes the store reject writes that add data.
	Restart    Kind = "restart"     // Stops the target cleanly, and starts it again.
	Compact    Kind = "compact"     // Discards the store's history.
	Backup     Kind = "backup"      // Takes the snapshot for Restore.
	Restore    Kind = "restore"     // Returns the whole cluster to the last Backup.
)

// Faults that are aimed at a user.
const (
	LoseResponse  Kind = "lose-response" // Applies a write, and loses its response.
	AfterWrite    Kind = "after-write"   // Applies a write, and holds its response until it is healed.
	ErrorResponse Kind = "error"         // Rejects a request with Code.
	Conflict      Kind = "conflict"      // Stores an object again just before a write to it.
	Delay         Kind = "delay"         // Holds a request before it is applied.
	DelayWatch    Kind = "delay-watch"   // Holds back the events of watches.
	CutWatch      Kind = "cut-watch"     // Breaks watches.
	ExpireWatch   Kind = "expire-watch"  // Ends watches with 410 Gone.
	StaleRead     Kind = "stale-read"    // Serves old data to reads that allow it.
	CutOff        Kind = "cut-off"       // Blocks all of the user's traffic.
)

// LostResponse is another name of [LoseResponse].
const LostResponse = LoseResponse

// Target selects members with their API servers. It is a [Role] or [Members].
type Target interface{ isTarget() }

// Role selects members by their current role in the store.
type Role string

// The roles.
const (
	Leader   Role = "leader"
	Follower Role = "follower"
	All      Role = "all"
)

// Members selects members by their zero-based indexes.
type Members []int

func (Role) isTarget()    {}
func (Members) isTarget() {}

// Always is the value of Times with which a fault hits every match.
const Always = -1

// Fault describes a fault. Zero fields have their defaults, and a field that the kind does not take is an error.
type Fault struct {
	Kind Kind `json:"kind"`
	// For heals the fault after this much real time.
	For time.Duration `json:"-"`
	// Target is what a fault of the control plane hits. The default is the leader.
	Target Target `json:"target,omitempty"`

	// User is the name of the user whose requests are hit.
	User string `json:"user,omitempty"`
	// Verbs are Kubernetes verbs, etcd methods in lower case, "read" or "write".
	Verbs []string `json:"verb,omitempty"`
	// Group is the API group. Nil matches any, and "" the core group.
	Group *string `json:"group,omitempty"`
	// Resource is a plural name, such as "configmaps".
	Resource string `json:"resource,omitempty"`
	// Subresource is a name such as "status". Nil matches any, and "" only the object itself.
	Subresource *string `json:"subresource,omitempty"`
	// Namespace is the object's namespace.
	Namespace string `json:"namespace,omitempty"`
	// Name is the object's name. A trailing "*" matches any suffix.
	Name string `json:"name,omitempty"`
	// Nth is the first match that is hit, from 1.
	Nth int `json:"nth,omitempty"`
	// Times is the number of matches that are hit, or [Always]. The default is 1.
	Times int `json:"-"`

	// Code is the status of an [ErrorResponse]: 403, 409, 429, 500, 503 or 504.
	Code int `json:"code,omitempty"`
	// RetryAfterSeconds accompanies the code 429.
	RetryAfterSeconds int `json:"retryAfterSeconds,omitempty"`
	// Realistic hits only requests that a real server can answer with Code.
	Realistic bool `json:"realistic,omitempty"`
	// As is the form of a [LoseResponse]: "reset", the default, or "timeout".
	As string `json:"as,omitempty"`
	// Delay is the wait of a [Delay] or [DelayWatch]. By default it lasts until the fault is healed.
	Delay time.Duration `json:"-"`
	// Revision is the state that a [StaleRead] serves. The default is the current one.
	Revision int64 `json:"revision,omitempty"`
	// BumpRevision is what a [Restore] adds to the revision. With 0, revisions go backwards.
	BumpRevision *int64 `json:"bumpRevision,omitempty"`

	// Extra has the fields of a newer release, by their names in the control interface.
	Extra map[string]any `json:"-"`
}

// MarshalJSON encodes the fault for the control interface.
func (f Fault) MarshalJSON() ([]byte, error) {
	type plain Fault
	encoded := struct {
		plain
		ForMs int64 `json:"forMs,omitempty"`
		Ms    int64 `json:"ms,omitempty"`
		Times any   `json:"times,omitempty"`
	}{plain: plain(f), ForMs: milliseconds(f.For), Ms: milliseconds(f.Delay)}
	if f.Times == Always {
		encoded.Times = "always"
	} else if f.Times != 0 {
		encoded.Times = f.Times
	}
	return marshalWith(encoded, f.Extra)
}
