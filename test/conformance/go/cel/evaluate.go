package main

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	crds "k8s.io/apiextensions-api/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	conversion "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	rules "k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apimachinery/pkg/util/json"
	limits "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/environment"
)

type outcome struct {
	Problem  string `json:"problem,omitempty"`
	Type     string `json:"type,omitempty"`
	Estimate uint64 `json:"estimate"`
	Value    string `json:"value,omitempty"`
	Error    string `json:"error,omitempty"`
	Cost     uint64 `json:"cost"`
}

func evaluateAll(r request) ([]outcome, error) {
	var self any
	if err := json.Unmarshal(r.Self, &self); err != nil {
		return nil, err
	}
	if r.Schema != nil {
		return evaluateTyped(r, self)
	}
	env, err := base.StoredExpressionsEnv().Extend(cel.Variable("self", cel.DynType), cel.Variable("oldSelf", cel.DynType))
	if err != nil {
		return nil, err
	}
	var outcomes []outcome
	for _, expression := range r.Expressions {
		outcomes = append(outcomes, evaluate(env, expression, self))
	}
	return outcomes, nil
}

func evaluateTyped(r request, self any) ([]outcome, error) {
	structural, err := readSchema(r.Schema)
	if err != nil {
		return nil, err
	}
	loader := &keepingLoader{EnvLoader: rules.StoredExpressionsEnvLoader()}
	compile := func(all []crds.ValidationRule) ([]rules.CompilationResult, error) {
		structural.XValidations = all
		return rules.Compile(structural, model.SchemaDeclType(structural, false), limits.PerCallLimit, base, loader)
	}
	if _, err := compile([]crds.ValidationRule{{Rule: "true"}}); err != nil {
		return nil, err
	}
	outcomes := make([]outcome, len(r.Expressions))
	conditions := make([]crds.ValidationRule, len(r.Expressions))
	for i, expression := range r.Expressions {
		outcomes[i] = evaluate(loader.env, expression, rules.UnstructuredToVal(self, structural))
		if outcomes[i].Problem == "" {
			// Only a rule has an estimate, and a rule is a condition.
			conditions[i].Rule = "[" + expression + "\n].size() > 0"
		}
	}
	compiled, err := compile(conditions)
	for i, rule := range compiled {
		outcomes[i].Estimate = rule.MaxCost
	}
	return outcomes, err
}

func readSchema(text []byte) (*schema.Structural, error) {
	var external crds.JSONSchemaProps
	if err := json.Unmarshal(text, &external); err != nil {
		return nil, err
	}
	var internal apiextensions.JSONSchemaProps
	if err := conversion.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(&external, &internal, nil); err != nil {
		return nil, err
	}
	return schema.NewStructural(&internal)
}

// keepingLoader reveals the environment in which the rules of a schema are compiled.
type keepingLoader struct {
	rules.EnvLoader
	env *cel.Env
}

func (l *keepingLoader) RuleEnv(set *environment.EnvSet, expression string) *cel.Env {
	l.env = l.EnvLoader.RuleEnv(set, expression)
	return l.env
}

func evaluate(env *cel.Env, expression string, self any) (result outcome) {
	defer func() {
		if failure := recover(); failure != nil {
			result = outcome{Problem: fmt.Sprint("internal error: ", failure)}
		}
	}()
	ast, issues := env.Compile(expression)
	if issues != nil {
		return outcome{Problem: issues.String()}
	}
	program, err := env.Program(ast)
	if err != nil {
		return outcome{Problem: err.Error()}
	}
	result.Type = cel.FormatCELType(ast.OutputType())
	value, details, err := program.Eval(map[string]any{"self": self, "oldSelf": self})
	if cost := details.ActualCost(); cost != nil {
		result.Cost = *cost
	}
	if err != nil {
		result.Error = err.Error()
	} else {
		result.Value = show(value)
	}
	return result
}

// show formats a value as `show` in upstream/cel/outcome.ts does.
func show(value ref.Val) string {
	var parts []string
	switch v := value.(type) {
	case types.Bool, types.Int:
		return fmt.Sprint(v)
	case types.Uint:
		return fmt.Sprintf("%du", v)
	case types.String:
		return "'" + string(v) + "'"
	case types.Bytes:
		return fmt.Sprintf("bytes(%x)", []byte(v))
	case types.Double:
		return fmt.Sprintf("double(%g)", v)
	case types.Duration:
		return fmt.Sprintf("duration(%d)", v.Nanoseconds())
	case types.Timestamp:
		return "timestamp(" + v.UTC().Format("2006-01-02T15:04:05.999999999Z") + ")"
	case ref.Type:
		return "type(" + v.TypeName() + ")"
	case *types.Optional:
		if !v.HasValue() {
			return "none"
		}
		return "optional(" + show(v.GetValue()) + ")"
	case traits.Mapper:
		for keys := v.Iterator(); keys.HasNext() == types.True; {
			// A field that the schema does not declare has no key.
			if key := keys.Next(); key != nil {
				if entry, found := v.Find(key); found {
					parts = append(parts, show(key)+": "+show(entry))
				}
			}
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ", ") + "}"
	case traits.Lister:
		for items := v.Iterator(); items.HasNext() == types.True; {
			parts = append(parts, show(items.Next()))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return value.Type().TypeName()
}
