import { crc32 } from 'node:zlib';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { isObject, type Json, type JsonObject } from '../../apiserver/scheme/json.ts';
import { isPerAttempt, PREFIX, settingProblem } from './simulation.ts';

/** The simulation settings for a group of Pods. A Pod's own annotations take precedence. */
export interface SimulationRule {
  /** An image of the Pod, with `*` as a wildcard. Undefined matches any. */
  readonly image: string | undefined;
  readonly namespace: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
  /** By the names of the annotations, without their prefix. */
  readonly settings: Readonly<Record<string, string>>;
}

/**
 * Reads a list of rules. `image`, `namespace` and `labels` select the Pods; all other keys are settings. Returns the
 * rules or an error message.
 */
export function readRules(list: Json | undefined): readonly SimulationRule[] | string {
  if (!Array.isArray(list)) return 'is not a list of rules';
  const rules: SimulationRule[] = [];
  for (const [i, item] of list.entries()) {
    if (!isObject(item)) return `rule ${i + 1} is not a map`;
    const { image, namespace, labels = {}, ...rest } = item;
    for (const [name, value] of Object.entries({ image, namespace }))
      if (value !== undefined && typeof value !== 'string') return `rule ${i + 1}: ${name} is not a string`;
    if (!isObject(labels)) return `rule ${i + 1}: labels is not a map`;
    const values = Object.fromEntries(Object.entries(rest).map(([name, value]) => [name, joined(name, value)]));
    const odd = Object.entries({ ...labels, ...values }).find(([, value]) => typeof value === 'object');
    if (odd !== undefined) return `rule ${i + 1}: ${odd[0]} is neither a string nor a number`;
    for (const [name, text] of Object.entries(texts(values))) {
      const problem = settingProblem(name, text);
      if (problem !== undefined) return `rule ${i + 1}: ${problem}`;
    }
    rules.push({
      image: image as string | undefined,
      namespace: namespace as string | undefined,
      labels: texts(labels),
      settings: texts(values),
    });
  }
  return rules;
}

const texts = (values: JsonObject): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));

/** Converts a list with one value per attempt to the form of an annotation. */
const joined = (name: string, value: Json | undefined): Json =>
  Array.isArray(value) && isPerAttempt(name) && value.every((one) => typeof one !== 'object')
    ? value.join(',')
    : (value ?? null);

/**
 * Records which annotations of a Pod came from the rules, as a query string of settings and checksums of their values.
 * An annotation whose value has changed since is the Pod's own.
 */
const FROM_FILE = `${PREFIX}/from-file`;

const checksumOf = (text: string): string => crc32(text).toString(16);

/**
 * Returns a Pod's annotations with the settings of the current rules in place of those of earlier rules. The Pod's own
 * annotations take precedence, then the first rule with a setting.
 */
export function annotationsUnder(pod: Pod, rules: readonly SimulationRule[]): Pod['metadata']['annotations'] {
  const { annotations: before } = pod.metadata;
  if (rules.length === 0 && before?.[FROM_FILE] === undefined) return before;
  const { [FROM_FILE]: recorded = '', ...annotations } = before ?? {};
  for (const [name, checksum] of new URLSearchParams(recorded))
    if (checksumOf(annotations[`${PREFIX}/${name}`] ?? '') === checksum) delete annotations[`${PREFIX}/${name}`];
  const record = new URLSearchParams();
  for (const { settings } of rules.filter((rule) => selects(rule, pod)))
    for (const [name, value] of Object.entries(settings)) {
      if (annotations[`${PREFIX}/${name}`] !== undefined) continue;
      annotations[`${PREFIX}/${name}`] = value;
      record.set(name, checksumOf(value));
    }
  return record.size === 0 ? annotations : { ...annotations, [FROM_FILE]: record.toString() };
}

function selects({ image, namespace, labels }: SimulationRule, { metadata, spec }: Pod): boolean {
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  return (
    (namespace === undefined || metadata.namespace === namespace) &&
    Object.entries(labels).every(([name, value]) => metadata.labels?.[name] === value) &&
    (image === undefined || containers.some((one) => fits(one.image ?? '', image)))
  );
}

/** Matches the segments between the stars in sequence, so that no pattern is slow. */
function fits(text: string, pattern: string): boolean {
  const [first = '', ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined) return text === first;
  if (!text.startsWith(first)) return false;
  let at = first.length;
  for (const piece of rest) {
    const next = text.indexOf(piece, at);
    if (next < 0) return false;
    at = next + piece.length;
  }
  return text.length - last.length >= at && text.endsWith(last);
}
