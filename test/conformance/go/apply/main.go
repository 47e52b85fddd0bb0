// Command apply manages the fields of built-in kinds with apimachinery, by the schema in client-go. It neither defaults
// nor validates the objects.
package main

import (
	"encoding/json"

	tagged "go.yaml.in/yaml/v2"
	"k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/managedfields/managedfieldstest"
	"k8s.io/client-go/applyconfigurations"
	"k8s.io/client-go/kubernetes/scheme"
	"keelson.test/conformance/internal/jsonlines"
	"sigs.k8s.io/yaml"
)

type write struct {
	Manager string
	// Operation is "update", "apply" or "force".
	Operation string
	Object    *unstructured.Unstructured
}

type outcome struct {
	Object    any      `json:"object,omitempty"`
	Conflicts []string `json:"conflicts,omitempty"`
	Failed    bool     `json:"failed,omitempty"`
}

var converter = applyconfigurations.NewTypeConverter(scheme.Scheme)

// A request is the history of one object. An empty one asks for the types of the schema.
func main() {
	jsonlines.Serve(func(history []write) (any, error) {
		if len(history) > 0 {
			return play(history), nil
		}
		pod, err := converter.ObjectToTyped(&unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Pod"}})
		if err != nil {
			return nil, err
		}
		// The schema has tags only for YAML.
		text, err := tagged.Marshal(pod.Schema().Types)
		if err != nil {
			return nil, err
		}
		text, err = yaml.YAMLToJSON(text)
		return json.RawMessage(text), err
	})
}

func play(history []write) []outcome {
	fields := managedfieldstest.NewTestFieldManager(converter, history[0].Object.GroupVersionKind())
	outcomes := make([]outcome, len(history))
	for i, w := range history {
		var err error
		if w.Operation == "update" {
			err = fields.Update(w.Object, w.Manager)
		} else {
			err = fields.Apply(w.Object, w.Manager, w.Operation == "force")
		}
		if status, ok := err.(*errors.StatusError); ok && errors.IsConflict(err) {
			for _, cause := range status.Status().Details.Causes {
				outcomes[i].Conflicts = append(outcomes[i].Conflicts, cause.Field+": "+cause.Message)
			}
		} else if err != nil {
			outcomes[i].Failed = true
		} else {
			outcomes[i].Object = fields.Live()
		}
	}
	return outcomes
}
