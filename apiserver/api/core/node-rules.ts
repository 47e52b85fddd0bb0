import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooMany,
} from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { configMapKey, dns1123Label, dns1123Subdomain, labelValue, qualifiedName } from '../../scheme/names.ts';
import { serves } from '../gates/serving.ts';
import { parseCidr } from '../meta/ip.ts';
import { dualStackFailure, legacyCidr } from '../meta/ip-rules.ts';
import { listInAnnotation } from '../meta/json-annotation.ts';
import {
  type ConfigMapNodeConfigSource,
  type Node,
  type NodeConfigSource,
  type NodeStatus,
  type Taint,
  taint as taintShape,
} from './node.ts';
import { validateResourceAmount } from './resource-names.ts';

/** Validation of Nodes. Source: Kubernetes core/validation ValidateNode, ValidateNodeUpdate. */

export function validateNode({ metadata, spec, status }: Node): readonly FieldError[] {
  const capacity = status.nodeInfo.swap?.capacity;
  return [
    ...validateTaintAnnotation(metadata),
    ...validateTaints(spec.taints ?? [], 'metadata.taints'),
    ...validateAmounts(status),
    ...(capacity === undefined || Number(capacity) > 0
      ? []
      : [fieldInvalid('metadata.nodeSwapStatus.capacity', capacity, 'must be greater than zero')]),
    ...validateDeclaredFeatures(status.declaredFeatures ?? []),
    ...validatePodCidrs(spec.podCIDRs ?? []),
    ...validatePreemptionPolicy(spec),
  ];
}

/** Rules for changes of a node and its status. */
export function validateNodeChange({ metadata, spec, status }: Node, { spec: before }: Node): readonly FieldError[] {
  const errors = [
    ...validateTaintAnnotation(metadata),
    ...validateAmounts(status),
    ...validateDeclaredFeatures(status.declaredFeatures ?? []),
  ];
  const seen = new Set<string>();
  for (const [i, { type = '', address = '' }] of (status.addresses ?? []).entries()) {
    const key = JSON.stringify([type, address]);
    if (seen.has(key)) errors.push(fieldDuplicate(`status.addresses[${i}]`, { Type: type, Address: address }));
    seen.add(key);
  }
  errors.push(...validatePodCidrChange(spec.podCIDRs ?? [], before.podCIDRs ?? []));
  if ((before.providerID ?? '') !== '' && before.providerID !== spec.providerID)
    errors.push(
      serves({ since: '1.37' })
        ? fieldInvalid('spec.providerID', null, `field cannot be ${spec.providerID ? 'modified' : 'cleared'} once set`)
        : fieldForbidden('spec.providerID', 'node updates may not change providerID except from "" to valid'),
    );
  if (spec.configSource !== undefined)
    errors.push(...validateConfigSource(spec.configSource, 'spec.configSource', { inStatus: false }));
  for (const part of ['assigned', 'active', 'lastKnownGood'] as const) {
    const source = status.config?.[part];
    if (source !== undefined) errors.push(...validateConfigSource(source, `status.config.${part}`, { inStatus: true }));
  }
  errors.push(...validateTaints(spec.taints ?? [], 'metadata.taints'));
  if ((spec.externalID ?? '') !== (before.externalID ?? ''))
    errors.push(fieldForbidden('spec.externalID', 'may not be updated'));
  return errors;
}

const EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'] as const;

/** `field`: kube-apiserver names the taints `metadata.taints`. */
export function validateTaints(taints: readonly Taint[], field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const seen = new Set<string>();
  for (const [i, taint] of taints.entries()) {
    const at = `${field}[${i}]`;
    const { key = '', value = '', effect = '', timeAdded = null } = taint;
    for (const text of qualifiedName(key)) errors.push(fieldInvalid(`${at}.key`, key, text));
    const faults = labelValue(value);
    if (faults.length > 0) errors.push(fieldInvalid(`${at}.value`, value, faults.join(';')));
    if (effect === '') errors.push(fieldRequired(`${at}.effect`, ''));
    else if (!EFFECTS.some((known) => known === effect))
      errors.push(fieldNotSupported(`${at}.effect`, effect, EFFECTS));
    const pair = JSON.stringify([key, effect]);
    if (seen.has(pair)) {
      const { message, ...rest } = fieldDuplicate(at, { Key: key, Value: value, Effect: effect, TimeAdded: timeAdded });
      errors.push({ ...rest, message: `${message}: taints must be unique by key and effect pair` });
    }
    seen.add(pair);
  }
  return errors;
}

function validateAmounts(status: NodeStatus): readonly FieldError[] {
  return (['capacity', 'allocatable'] as const).flatMap((part) =>
    Object.entries(status[part] ?? {}).flatMap(([name, amount]) =>
      validateResourceAmount(name, amount, `status.${part}.${name}`),
    ),
  );
}

const FEATURE = /^[A-Z][a-zA-Z0-9]*(\/[a-zA-Z][a-zA-Z0-9]*)*$/;

function validateDeclaredFeatures(features: readonly string[]): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const [i, feature] of features.entries()) {
    const field = `status.declaredFeatures[${i}]`;
    const refuse = (why: string): unknown =>
      errors.push(fieldInvalid(field, feature, `invalid feature name ${JSON.stringify(feature)}: ${why}`));
    if (feature.length > 253) refuse('must be no more than 253 characters');
    else if (!FEATURE.test(feature))
      refuse(
        "must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes",
      );
    const next = features[i + 1];
    if (next === undefined) continue;
    const after = `status.declaredFeatures[${i + 1}]`;
    if (feature === next) errors.push(fieldDuplicate(after, next));
    else if (feature > next) errors.push(fieldInvalid(after, next, 'list must be sorted alphabetically'));
  }
  return errors;
}

function validatePodCidrs(cidrs: readonly string[]): readonly FieldError[] {
  const errors = cidrs.flatMap((cidr, i) => [...legacyCidr(`spec.podCIDRs[${i}]`, cidr)]);
  if (cidrs.length < 2) return errors;
  const broken = cidrs.findIndex((cidr) => parseCidr(cidr) === undefined);
  if (broken >= 0) {
    const cause = `invalid CIDR[${broken}]: <nil> (invalid CIDR address: ${cidrs[broken]})`;
    errors.push(
      dualStackFailure('spec.podCIDRs', `invalid PodCIDRs. failed to check with dual stack with error:${cause}`),
    );
  }
  const families = new Set(cidrs.map((cidr) => parseCidr(cidr)?.family));
  if (cidrs.length > 2 || families.size < 2 || families.has(undefined))
    errors.push(fieldInvalid('spec.podCIDRs', cidrs, 'may specify no more than one CIDR for each IP family'));
  return errors;
}

const MAX_PREEMPTION_OWNERS = 20;

function validatePreemptionPolicy({ podPreemptionPolicy }: Node['spec']): readonly FieldError[] {
  const field = 'spec.podPreemptionPolicy.disableResizePreemption';
  const owners = podPreemptionPolicy?.disableResizePreemption ?? [];
  if (owners.length > MAX_PREEMPTION_OWNERS) return [fieldTooMany(field, owners.length, MAX_PREEMPTION_OWNERS)];
  const isRepeated = repeats(owners);
  return owners.flatMap((owner, i) => [
    ...qualifiedName(owner).map((text) => fieldInvalid(`${field}[${i}]`, owner, text)),
    ...(isRepeated[i] ? [fieldDuplicate(`${field}[${i}]`, owner)] : []),
  ]);
}

/** The controller manager assigns a node's CIDRs only once. */
function validatePodCidrChange(next: readonly string[], old: readonly string[]): readonly FieldError[] {
  if (old.length === 0) return [];
  if (next.length === 0 && serves({ since: '1.38' }))
    return [fieldInvalid('spec.podCIDRs', null, 'field cannot be cleared once set')];
  const error = fieldForbidden('spec.podCIDRs', 'node updates may not change podCIDR except from "" to valid');
  if (next.length !== old.length) return [error];
  return old.filter((cidr, i) => cidr !== next[i]).map(() => error);
}

function validateConfigSource(
  { configMap }: NodeConfigSource,
  field: string,
  where: { readonly inStatus: boolean },
): readonly FieldError[] {
  if (configMap === undefined)
    return [fieldInvalid(field, { ConfigMap: null }, 'exactly one reference subfield must be non-nil')];
  const at = `${field}.configMap`;
  return [
    ...(['uid', 'resourceVersion'] as const).flatMap((part) => {
      const isSet = (configMap[part] ?? '') !== '';
      if (isSet === where.inStatus) return [];
      return [
        isSet ? fieldForbidden(`${at}.${part}`, `${part} must not be set in spec`) : fieldRequired(`${at}.${part}`, ''),
      ];
    }),
    ...validateConfigMapName(configMap, at),
  ];
}

function validateConfigMapName(configMap: ConfigMapNodeConfigSource, at: string): readonly FieldError[] {
  const validators = { namespace: dns1123Label, name: dns1123Subdomain, kubeletConfigKey: configMapKey } as const;
  return (['namespace', 'name', 'kubeletConfigKey'] as const).flatMap((part) => {
    const value = configMap[part] ?? '';
    if (value === '') return [fieldRequired(`${at}.${part}`, '')];
    return validators[part](value).map((text) => fieldInvalid(`${at}.${part}`, value, text));
  });
}

const TAINTS = 'scheduler.alpha.kubernetes.io/taints';

function validateTaintAnnotation({ annotations }: Node['metadata']): readonly FieldError[] {
  const taints = listInAnnotation(annotations?.[TAINTS], taintShape);
  const field = 'metadata.annotations';
  return 'problem' in taints
    ? [fieldInvalid(field, TAINTS, taints.problem)]
    : validateTaints(taints, `${field}.${TAINTS}`);
}
