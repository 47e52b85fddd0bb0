import { crc32 } from 'node:zlib';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { isYamlNull, type YamlTree } from '../../apiserver/scheme/yaml-tree.ts';
import { isPerAttempt, isText, PREFIX, settingProblem } from './simulation.ts';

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
export function readRules(list: YamlTree): readonly SimulationRule[] | string {
  if (list.type !== 'list') return 'is not a list of rules';
  const rules: SimulationRule[] = [];
  for (const [i, item] of list.items.entries()) {
    const place = `line ${item.line}: rule ${i + 1}`;
    if (item.type !== 'map') return `${place} is not a map`;
    const rule = readRule(item.entries);
    if (typeof rule === 'string') return `${place}: ${rule}`;
    rules.push(rule);
  }
  return rules;
}

type Entries = Extract<YamlTree, { type: 'map' }>['entries'];

function readRule(entries: Entries): SimulationRule | string {
  const fields = readFields(entries);
  if (typeof fields === 'string') return fields;
  const { labels: labelTree, ...rest } = fields;
  if (labelTree !== undefined && labelTree.type !== 'map') return 'labels is not a map';
  const labelFields = readFields(labelTree?.entries ?? []);
  const labels = typeof labelFields === 'string' ? labelFields : readTexts(labelFields, sourceOf);
  if (typeof labels === 'string') return labels;
  const texts = readTexts(rest, annotationOf);
  if (typeof texts === 'string') return texts;
  const { image, namespace, ...settings } = texts;
  const [problem] = Object.entries(settings).flatMap(([name, text]) => settingProblem(name, text) ?? []);
  return problem ?? { image, namespace, labels, settings };
}

/** Returns the values of a map by key, or an error message. Its own keys take precedence over those of `<<`. */
function readFields(entries: Entries): Record<string, YamlTree> | string {
  const own = entries.filter(({ isMerged }) => !isMerged);
  const repeated = own.find((entry) => entry !== own.find(({ source }) => source === entry.source));
  if (repeated !== undefined) return `${repeated.source} is repeated`;
  return Object.fromEntries([...entries, ...own].map(({ source, value }) => [source, value]));
}

function readTexts(fields: Record<string, YamlTree>, read: typeof annotationOf): Record<string, string> | string {
  const texts = new Map<string, string>();
  for (const [name, tree] of Object.entries(fields)) {
    const text = read(tree, name);
    if (text === undefined) return `${name} is neither a string nor a number`;
    texts.set(name, text);
  }
  return Object.fromEntries(texts);
}

const sourceOf = (tree: YamlTree): string | undefined =>
  tree.type === 'scalar' && !isYamlNull(tree) ? tree.source : undefined;

/** Returns a value in the form of an annotation. Text stays as it was written, even if it looks like a number. */
function annotationOf(tree: YamlTree, name: string): string | undefined {
  if (name === 'image' || name === 'namespace' || isText(name)) return sourceOf(tree);
  const texts = (tree.type === 'list' && isPerAttempt(name) ? tree.items : [tree]).map((item) => {
    if (item.type !== 'scalar' || item.value === null) return undefined;
    // As in an annotation, a leading zero does not make a number octal.
    return String(/^[-+]?0\d+$/.test(item.source) ? Number(item.source) : item.value);
  });
  return texts.includes(undefined) ? undefined : texts.join(',');
}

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
