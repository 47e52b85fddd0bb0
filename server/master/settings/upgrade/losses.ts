/** What one object loses when the cluster changes its release. */

import { isDeepStrictEqual } from 'node:util';
import { SERVING_SIGNER } from '../../../../apiserver/api/certificates/cluster-trust-bundle.ts';
import { podTemplates } from '../../../../apiserver/api/core/pod-template.ts';
import {
  restrictionsOf,
  type UnavailableField,
  unavailableFields,
} from '../../../../apiserver/api/gates/restrictions.ts';
import { withoutFeatures } from '../../../../apiserver/api/gates/switch-off.ts';
import { KINDS } from '../../../../apiserver/api/kinds.ts';
import type { ResourceDefinition } from '../../../../apiserver/registry/definition.ts';
import { applyAllDefaults } from '../../../../apiserver/registry/stored-form.ts';
import { copyJson } from '../../../../apiserver/scheme/defaults.ts';
import { type Features, isAvailable } from '../../../../apiserver/scheme/features.ts';
import { at, isObject, type KubeObject } from '../../../../apiserver/scheme/json.ts';
import { servedShape } from '../../../../apiserver/scheme/served-shapes.ts';

/** The features of the API servers before and after a change. */
export interface Transition {
  readonly from: Features;
  readonly to: Features;
}

/**
 * - `used`: a user has asked for something that goes away. Without `fields`, that is the whole kind.
 * - `filled`: only defaults and reporters of a status have set the fields, and `rest` is the object without them.
 * - `published`: the API servers have created the object, and create it again if they return to its release.
 */
export type Loss =
  | { readonly type: 'used'; readonly fields: readonly string[] }
  | { readonly type: 'filled'; readonly fields: readonly string[]; readonly rest: KubeObject }
  | { readonly type: 'published' };

/** Reports whether a kind is served before the change, but not after it. */
export const goesAway = ({ availability = {} }: ResourceDefinition, { from, to }: Transition): boolean =>
  isAvailable(from, availability) && !isAvailable(to, availability);

/** Reports whether the change leads to an older release. */
export const goesBack = ({ from, to }: Transition): boolean => !isAvailable(to, { since: from.release });

/** Returns what an object loses, if anything. It does not change the object. */
export type FindLoss = (object: KubeObject) => Loss | undefined;

/** Returns the test for the objects of a built-in kind, or undefined if none can lose anything. */
export function lossFinderOf(kind: ResourceDefinition, transition: Transition): FindLoss | undefined {
  const { from, to } = transition;
  const [before] = withoutFeatures([kind], from);
  const [after] = withoutFeatures([kind], to);
  if (before === undefined) return undefined;
  if (after === undefined)
    return (object) => (isPublished(object) ? { type: 'published' } : { type: 'used', fields: [] });
  if (kind.kind === 'ControllerRevision') return revisionLossFinder(transition);
  if (kind.kind === 'APIService')
    return (object) => (registersLostVersion(object, transition) ? { type: 'published' } : undefined);
  // A newer release that validates more strictly still accepts updates of the stored objects, and acts on them.
  const mayReject = kind.variantFor !== undefined && goesBack(transition);
  const { drops, rules } = restrictionsOf(kind.schema, to);
  const losesGate = [...drops, ...rules].some(({ gate }) => isAvailable(from, { gate }));
  if (!mayReject && !losesGate && servedShape(kind.schema, to) === kind.schema) return undefined;
  return (object) => {
    const rejected = mayReject ? findRejected(object, before, after) : [];
    const loss = findLostFields(before, object, transition);
    if (rejected.length === 0) return loss;
    return { type: 'used', fields: [...new Set([...rejected, ...(loss?.type === 'used' ? loss.fields : [])])] };
  };
}

/**
 * Returns a function that finds the lost fields in a ControllerRevision. A revision holds the template of a StatefulSet
 * or DaemonSet, as data that was never validated.
 */
function revisionLossFinder(transition: Transition): FindLoss {
  return (revision) => {
    const template = at(revision, 'data', 'spec', 'template');
    const lost = isObject(template) ? findLost(podTemplates, { template }, transition) : [];
    return lost.length === 0 ? undefined : { type: 'used', fields: lost.map(({ field }) => `spec.${field}`) };
  };
}

/** Returns the fields whose values only the first of two releases accepts in a new object. */
function findRejected(object: KubeObject, before: ResourceDefinition, after: ResourceDefinition): readonly string[] {
  const invalidIn = ({ strategy }: ResourceDefinition) => (strategy.validate?.(object) ?? []).map(({ field }) => field);
  const invalid = invalidIn(after);
  const earlier = invalid.length === 0 ? [] : invalidIn(before);
  return invalid.filter((field) => !earlier.includes(field));
}

/**
 * Returns the fields that an object would lose, and whether only defaults or its status have filled them. `kind` is the
 * definition in the release before the change.
 */
function findLostFields(kind: ResourceDefinition, object: KubeObject, transition: Transition): Loss | undefined {
  if (findLost(kind, object, transition).length === 0) return undefined;
  const rest = copyJson(object);
  const lost = findLost(kind, rest, transition);
  for (const { found } of lost) if (found !== undefined) delete found.parent[found.name];
  const fields = lost.map(({ field }) => field);
  const defaulted = (one: KubeObject): KubeObject => ({ ...applyAllDefaults(kind, copyJson(one)), status: null });
  const isFilled =
    lost.every(({ found }) => found !== undefined) &&
    (fields.every(isStatus) || isDeepStrictEqual(defaulted(object), defaulted(rest)));
  return isFilled ? { type: 'filled', fields, rest } : { type: 'used', fields: fields.filter((one) => !isStatus(one)) };
}

const isPublished = ({ kind, spec }: KubeObject): boolean =>
  kind === 'ClusterTrustBundle' && isObject(spec) && spec['signerName'] === SERVING_SIGNER;

/**
 * Reports whether an APIService registers a built-in version that goes away. The API servers register each version that
 * they serve, and never remove such an APIService.
 */
function registersLostVersion({ metadata }: KubeObject, transition: Transition): boolean {
  if (metadata?.labels?.['kube-aggregator.kubernetes.io/automanaged'] !== 'onstart') return false;
  const kinds = KINDS.filter(({ group, version }) => `${version}.${group}` === metadata.name);
  return (
    kinds.some((kind) => goesAway(kind, transition)) &&
    !kinds.some(({ availability = {} }) => isAvailable(transition.to, availability))
  );
}

const isStatus = (field: string): boolean => field.startsWith('status');

/**
 * Returns the fields of an object that the change makes unavailable. A status keeps the fields of a gate that is off,
 * as in Kubernetes, because a kubelet or a driver may rely on them.
 */
function findLost(
  { schema }: ResourceDefinition,
  object: KubeObject,
  { from, to }: Transition,
): readonly UnavailableField[] {
  const after = unavailableFields(object, schema, to).filter(({ field, gate }) => !(gate && isStatus(field)));
  if (after.length === 0) return [];
  const before = new Set(unavailableFields(object, schema, from).map(({ field, gate }) => `${field} ${gate}`));
  return after.filter(({ field, gate }) => !before.has(`${field} ${gate}`));
}
