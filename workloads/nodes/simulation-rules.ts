import type { Pod } from '../../apiserver/api/core/pod.ts';
import { isObject, type Json, type JsonObject } from '../../apiserver/scheme/json.ts';
import { PREFIX, SETTINGS } from './simulation.ts';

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
    const unknown = Object.keys(rest).find((name) => !SETTINGS.includes(name));
    if (unknown !== undefined)
      return `rule ${i + 1}: unknown setting ${JSON.stringify(unknown)}; valid settings are ${SETTINGS.join(', ')}`;
    const odd = Object.entries({ ...labels, ...rest }).find(([, value]) => typeof value === 'object');
    if (odd !== undefined) return `rule ${i + 1}: ${odd[0]} is neither a string nor a number`;
    rules.push({
      image: image as string | undefined,
      namespace: namespace as string | undefined,
      labels: texts(labels),
      settings: texts(rest),
    });
  }
  return rules;
}

const texts = (values: JsonObject): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));

/**
 * Returns the annotations that the rules give a Pod and that it does not have yet. The first rule with a setting wins.
 */
export function annotationsFor({ metadata, spec }: Pod, rules: readonly SimulationRule[]): Record<string, string> {
  const found: Record<string, string> = {};
  const images = [...(spec.initContainers ?? []), ...(spec.containers ?? [])].map(({ image = '' }) => image);
  for (const { image, namespace, labels, settings } of rules) {
    const isMeant =
      (image === undefined || images.some((one) => fits(one, image))) &&
      (namespace === undefined || metadata.namespace === namespace) &&
      Object.entries(labels).every(([name, value]) => metadata.labels?.[name] === value);
    if (!isMeant) continue;
    for (const [name, value] of Object.entries(settings)) {
      const annotation = `${PREFIX}/${name}`;
      if (metadata.annotations?.[annotation] === undefined) found[annotation] ??= value;
    }
  }
  return found;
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
