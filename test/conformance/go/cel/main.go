// Command cel lists the declarations of Kubernetes' CEL, and compiles and runs expressions.
package main

import (
	"encoding/json"

	"cel.dev/cel-go/cel"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/apiserver/pkg/cel/environment"
	"keelson.test/conformance/internal/jsonlines"
)

// A request without expressions and selectors asks for the declarations.
type request struct {
	// Release selects the declarations for new expressions. Without it, they are those for stored expressions.
	Release     string
	Expressions []string
	// Schema types `self`, as in a CRD. Without it, `self` is dynamic, as the object of an admission policy is.
	Schema json.RawMessage
	Self   json.RawMessage
	// Selectors are expressions about a device, which are only estimated.
	Selectors []string
}

type declarations struct {
	Overloads []overload `json:"overloads"`
	Macros    []string   `json:"macros"`
}

type overload struct {
	Name   string   `json:"name"`
	Member bool     `json:"member"`
	Params []string `json:"params"`
	Result string   `json:"result"`
}

var base = environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion())

func main() {
	jsonlines.Serve(func(r request) (any, error) {
		if r.Expressions != nil {
			return evaluateAll(r)
		}
		if r.Selectors != nil {
			return estimateSelectors(r.Selectors), nil
		}
		if r.Release == "" {
			return declared(base.StoredExpressionsEnv()), nil
		}
		// A new expression must also work after a rollback by one release.
		previous := version.MustParse(r.Release).SubtractMinor(1)
		return declared(environment.MustBaseEnvSet(previous).NewExpressionsEnv()), nil
	})
}

func declared(env *cel.Env) declarations {
	var all declarations
	for name, function := range env.Functions() {
		if function.IsDeclarationDisabled() {
			continue
		}
		for _, form := range function.OverloadDecls() {
			params := []string{}
			for _, param := range form.ArgTypes() {
				params = append(params, cel.FormatCELType(param))
			}
			result := cel.FormatCELType(form.ResultType())
			all.Overloads = append(all.Overloads, overload{name, form.IsMemberFunction(), params, result})
		}
	}
	for _, macro := range env.Macros() {
		all.Macros = append(all.Macros, macro.MacroKey())
	}
	return all
}
