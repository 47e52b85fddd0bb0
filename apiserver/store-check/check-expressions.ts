import { compilerFor } from '../admission/extensions/programs.ts';
import type { PolicySpec } from '../api/admissionregistration/policy-rules.ts';
import type { CustomResourceDefinition } from '../api/apiextensions/crd-schema.ts';
import { compileDeviceExpression } from '../api/resource/device-expressions.ts';
import { ExpressionError } from '../cel/errors.ts';
import { type RuleNode, ruleTree } from '../crd/rule-tree.ts';
import { hasRules } from '../crd/schema-tree.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { KubeObject } from '../scheme/json.ts';
import { finish } from '../scheme/steps.ts';
import { expressionsIn } from '../scheme/stored-expressions.ts';

/** Compiles the CEL expressions of an object as the server does to run them, and returns the fields of those that fail. */
export function uncompilableFields({ group, builtIn }: ResourceDefinition, object: KubeObject): readonly string[] {
  if (!builtIn) return [];
  if (group === 'apiextensions.k8s.io') return ofCrd(object as unknown as CustomResourceDefinition);
  if (group === 'resource.k8s.io') return failing(object, isDeviceSelector);
  if (group !== 'admissionregistration.k8s.io') return [];
  const { spec } = object as { readonly spec?: PolicySpec };
  const compile = compilerFor(spec?.variables ?? []);
  return failing(object, (source) => !(compile(source) instanceof ExpressionError));
}

const failing = (object: KubeObject, compiles: (source: string) => boolean): readonly string[] =>
  expressionsIn(object)
    .filter(({ source }) => source !== '' && !compiles(source))
    .map(({ field }) => field);

function isDeviceSelector(source: string): boolean {
  try {
    compileDeviceExpression(source);
    return true;
  } catch (error) {
    if (error instanceof ExpressionError) return false;
    throw error;
  }
}

const ofCrd = ({ spec }: CustomResourceDefinition): readonly string[] =>
  (spec.versions ?? []).flatMap(({ schema: { openAPIV3Schema: schema } = {} }, i) =>
    schema !== undefined && hasRules(schema)
      ? [...ofRules(finish(ruleTree(schema)), `spec.versions[${i}].schema.openAPIV3Schema`)]
      : [],
  );

function* ofRules(node: RuleNode | undefined, path: string): Iterable<string> {
  if (node === undefined) return;
  for (const [i, { problem, messageProblem }] of node.rules.entries()) {
    if (problem !== undefined) yield `${path}.x-kubernetes-validations[${i}].rule`;
    if (messageProblem !== undefined) yield `${path}.x-kubernetes-validations[${i}].messageExpression`;
  }
  for (const [name, child] of node.properties) yield* ofRules(child, `${path}.properties[${name}]`);
  yield* ofRules(node.items, `${path}.items`);
  yield* ofRules(node.values, `${path}.additionalProperties`);
}
