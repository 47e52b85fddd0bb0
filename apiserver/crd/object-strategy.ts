import type { CustomResourceDefinitionVersion, JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';
import { goQuoted } from '../errors.ts';
import type { Strategy } from '../registry/definition.ts';
import type { PartSubresource, Subresource } from '../registry/subresource.ts';
import { applyDefaults, copyJson } from '../scheme/defaults.ts';
import { assignOwn, isObject, type KubeObject } from '../scheme/json.ts';
import { once } from '../scheme/steps.ts';
import { evaluateRules } from './rule-evaluation.ts';
import { ruleTree } from './rule-tree.ts';
import { scaleErrors, scaleStatusErrors, scaleSubresource } from './scale.ts';
import { schemaOf } from './schema-of.ts';
import { hasRules } from './schema-tree.ts';

/** Returns the rules for the custom resources of a version. Source: apiextensions registry/customresource. */
export function strategyOf({ schema, subresources }: CustomResourceDefinitionVersion): Strategy {
  const props = schema?.openAPIV3Schema;
  const hasStatus = subresources?.status !== undefined;
  const scale = subresources?.scale;
  return {
    allowUnconditionalUpdate: false,
    warnings: finalizerWarnings,
    ...(scale === undefined ? {} : { validate: (object) => scaleErrors(object, scale) }),
    ...(props !== undefined && hasRules(props) ? { rules: rulesOf(props) } : {}),
    // Everything but metadata is desired state, except the status where it is a subresource.
    generationOf: (object) => {
      const { metadata: _m, apiVersion: _v, kind: _k, ...content } = object;
      if (hasStatus) delete content['status'];
      return content;
    },
    ...(hasStatus ? ignoringStatus(props) : {}),
  };
}

/** Returns `/status` and `/scale`, as far as the version has them. */
export function subresourcesOf({ subresources = {} }: CustomResourceDefinitionVersion): readonly Subresource[] {
  const { status, scale } = subresources;
  const validateUpdate = (next: KubeObject) => (scale === undefined ? [] : scaleStatusErrors(next, scale));
  return [...(status ? [{ ...STATUS, validateUpdate }] : []), ...(scale ? [scaleSubresource(scale)] : [])];
}

function ignoringStatus(props: JSONSchemaProps | undefined): Strategy {
  const status = schemaOf(props?.properties?.['status']);
  return {
    prepareForCreate: (object) => {
      // A client's status is ignored, but the schema's default applies.
      if (status.default === undefined) delete object['status'];
      else object['status'] = copyJson(status.default);
      if (isObject(object['status'])) applyDefaults(object['status'], status);
    },
    prepareForUpdate: (object, old) => {
      if (old['status'] === undefined) delete object['status'];
      else object['status'] = old['status'];
    },
  };
}

/** The CEL rules are compiled when the first object is written. */
function rulesOf(props: JSONSchemaProps | undefined): NonNullable<Strategy['rules']> {
  const compiled = once(() => ruleTree(props));
  return function* (object, old, warn) {
    const tree = yield* compiled();
    return tree === undefined ? [] : yield* evaluateRules(tree, object, { old, warn });
  };
}

const STANDARD_FINALIZERS = ['orphan', 'foregroundDeletion', 'kubernetes'];

/** Warns of each added finalizer without a domain. */
function finalizerWarnings(object: KubeObject, old: KubeObject | undefined): readonly string[] {
  const unqualified = (object.metadata?.finalizers ?? []).filter((name) => !name.includes('/'));
  if (unqualified.length === 0) return [];
  const known = new Set([...STANDARD_FINALIZERS, ...(old?.metadata?.finalizers ?? [])]);
  return [...new Set(unqualified.filter((name) => !known.has(name)))].sort().map((name) => {
    const advice = `prefer a domain-qualified finalizer name${name.includes('.') ? ' including a path (/)' : ''}`;
    return `metadata.finalizers: ${goQuoted(name)}: ${advice} to avoid accidental conflicts with other finalizer writers`;
  });
}

/** PUT and PATCH of /status keep everything from the old object except status and managedFields. */
const STATUS: PartSubresource = {
  type: 'part',
  name: 'status',
  verbs: ['get', 'patch', 'update'],
  resetFields: ['apiVersion', 'kind', 'metadata', 'spec'],
  prepareForUpdate: (next, old) => {
    const status = next['status'];
    const managedFields = next.metadata?.managedFields;
    for (const name of Object.keys(next)) delete next[name];
    assignOwn(next, old);
    const metadata = { ...old.metadata };
    if (managedFields === undefined) delete metadata.managedFields;
    else metadata.managedFields = managedFields;
    next.metadata = metadata;
    if (status === undefined || (status === null && old['status'] === undefined)) delete next['status'];
    else next['status'] = status;
  },
};
