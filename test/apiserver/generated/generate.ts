import { apiVersionOf } from '../../../apiserver/scheme/decode.ts';
import { type Json, type JsonObject, textAt } from '../../../apiserver/scheme/json.ts';
import { Prng } from '../../../base/prng.ts';
import type { RecordedRelease } from '../cases/recorded.ts';
import {
  type Edit,
  edited,
  type Field,
  fieldName,
  fieldsOf,
  type Link,
  linksOf,
  type Path,
  type Step,
  stepsIn,
  valueAt,
  withEdits,
} from './paths.ts';
import { SELF_REPORTING } from './result.ts';
import { BODIES } from './specimens.ts';
import { type Subject, subjects } from './subjects.ts';
import { keyOf, Samples, vary } from './values.ts';

export type Operation = 'create' | 'update' | 'merge' | 'strategic' | 'json' | 'apply' | 'delete';

/** One request, sent as a dry run. */
export interface Case {
  readonly operation: Operation;
  readonly subresource: string;
  /** The field and its variation: `spec.replicas negative`. */
  readonly title: string;
  readonly edit: Edit;
  /** The object to edit when it is not the scene's: a new object, or DeleteOptions. */
  readonly object?: JsonObject;
  /** Asks for the answer as a Table. */
  readonly asTable?: true;
}

/** An object that is stored while its cases are sent. */
export interface Scene {
  readonly apiVersion: string;
  readonly kind: string;
  readonly object: JsonObject;
  readonly status?: Json;
  readonly cases: readonly Case[];
}

const CASES_PER_SCENE = 24;
const OPERATIONS: readonly Operation[] = [
  'create',
  'create',
  'create',
  'update',
  'update',
  'merge',
  'strategic',
  'json',
  'apply',
];
const DELETE_OPTIONS: readonly JsonObject[] = [
  ...['Orphan', 'Foreground', 'Background', 'Odd', ''].map((propagationPolicy) => ({ propagationPolicy })),
  ...[0, 5, -1].map((gracePeriodSeconds) => ({ gracePeriodSeconds })),
  ...[{ uid: 'other' }, { uid: '' }, { resourceVersion: '1' }].map((preconditions) => ({ preconditions })),
  { orphanDependents: true },
  { orphanDependents: false },
  { ignoreStoreReadErrorWithClusterBreakingPotential: true },
  {},
];

/** Returns scenes with about `count` cases in all, the same for the same seed. Kinds with more fields get more. */
export function generate(
  seed: number,
  count: number,
  isWanted: (kind: string) => boolean,
  release?: RecordedRelease,
): readonly Scene[] {
  const all = subjects(release);
  const samples = samplesOf(all);
  const wanted = all.filter(({ definition }) => isWanted(definition.kind));
  const weightOf = ({ fields }: Subject): number => fields.length ** 0.6;
  const total = wanted.reduce((sum, subject) => sum + weightOf(subject), 0);
  const random = new Prng(seed);
  // Webhooks and policies come last: a server keeps using them for a moment after they are deleted.
  const isLate = ({ definition }: Subject): number => Number(definition.group === 'admissionregistration.k8s.io');
  return wanted
    .toSorted((a, b) => isLate(a) - isLate(b))
    .flatMap((subject) => {
      const length = Math.max(1, Math.round((count * weightOf(subject)) / total / CASES_PER_SCENE));
      return Array.from({ length }, () => sceneOf({ subject, samples, random }));
    });
}

/** Returns the values that the valid objects of the subjects have. */
export function samplesOf(all: readonly Subject[]): Samples {
  const samples = new Samples();
  for (const { definition, objects, statuses } of all)
    for (const object of [...objects, ...statuses.map((status) => ({ status }))])
      samples.learn(object, { schema: definition.schema, id: '' });
  return samples;
}

export interface Sources {
  readonly subject: Subject;
  readonly samples: Samples;
  readonly random: Prng;
}

function sceneOf(sources: Sources): Scene {
  const { subject, random } = sources;
  const { definition, objects, statuses } = subject;
  const object = named(subject, random.pick(objects), `stored-${random.uint32().toString(36)}`);
  const status =
    statuses.length > 0 && !SELF_REPORTING.includes(definition.kind) && random.chance(0.6)
      ? { status: random.pick(statuses) }
      : {};
  const cases = Array.from({ length: CASES_PER_SCENE }, (_, i): Case => {
    if (i === 0 && definition.stored) {
      const options = random.pick(DELETE_OPTIONS);
      const edit = { path: ['dryRun'], value: ['All'] };
      return { operation: 'delete', subresource: '', title: JSON.stringify(options), edit, object: options };
    }
    const ofSubresource = random.chance(0.06) ? subresourceCase(sources, object) : undefined;
    if (ofSubresource !== undefined) return ofSubresource;
    const operation = definition.stored ? random.pick(OPERATIONS) : 'create';
    const isNew = operation === 'create' || (operation === 'apply' && random.chance(0.3));
    const one = isNew ? creation(sources, operation) : change(sources, operation, { ...object, ...status });
    const hasTable = definition.stored && (one.subresource === '' || one.subresource === 'status');
    return hasTable && random.chance(0.04) ? { ...one, asTable: true } : one;
  });
  return { apiVersion: apiVersionOf(definition), kind: definition.kind, object, ...status, cases };
}

/** Varies the body of a subresource that has a kind of its own; undefined when the subject has none. */
function subresourceCase(sources: Sources, object: JsonObject): Case | undefined {
  const { random, subject } = sources;
  const candidates = subject.definition.subresources.filter(({ kind }) => kind !== undefined && kind.kind in BODIES);
  const { name, kind, verbs = [] } = candidates.length > 0 ? random.pick(candidates) : {};
  if (name === undefined || kind === undefined) return undefined;
  const metadata = { name: textAt(object, 'metadata', 'name') };
  const body = { apiVersion: apiVersionOf(kind), kind: kind.kind, metadata, ...BODIES[kind.kind] };
  const operation = verbs.includes('create') ? 'create' : random.pick(OPERATIONS.filter((one) => one !== 'create'));
  const field = pickField(fieldsOf(kind.schema), random, { statusWeight: 0.3 });
  return { operation, subresource: name, object: body, ...variationOf(sources, body, field) };
}

/** Kinds whose names follow from their content. */
const OWN_NAMES = ['APIService', 'IPAddress'];

/** Returns the object under another name, without namespace and finalizers. */
export function named({ definition }: Subject, object: JsonObject, name: string): JsonObject {
  const edits: Edit[] = [{ path: ['metadata', 'namespace'] }, { path: ['metadata', 'finalizers'] }];
  if (definition.kind === 'CustomResourceDefinition') {
    const group = `${name}.example.com`;
    edits.push({ path: ['spec', 'group'], value: group });
    edits.push({ path: ['metadata', 'name'], value: `${textAt(object, 'spec', 'names', 'plural')}.${group}` });
  } else if (!OWN_NAMES.includes(definition.kind)) edits.push({ path: ['metadata', 'name'], value: name });
  return definition.stored ? withEdits(object, edits) : object;
}

/** Varies any field, in the valid object that comes closest to having it. */
function creation(sources: Sources, operation: Operation): Case {
  const { subject, random } = sources;
  const field = pickField(subject.fields, random, { statusWeight: 0.15 });
  const candidates = Array.from({ length: 20 }, () => random.pick(subject.objects));
  const closest = candidates.reduce((a, b) => (depthIn(b, field) > depthIn(a, field) ? b : a));
  const object = named(subject, closest, 'new');
  return { operation, subresource: '', object, ...variationOf(sources, object, field) };
}

/** Varies a field of the stored object, most often one that it has or could have without new parents. */
function change(sources: Sources, operation: Operation, object: JsonObject): Case {
  const { fields, definition } = sources.subject;
  const { random } = sources;
  const near = random.chance(0.6) ? fields.filter((field) => depthIn(object, field) >= field.length - 1) : fields;
  const field = pickField(near, random, { statusWeight: 1 });
  const endpoints = definition.subresources
    .filter(({ verbs, type }) => verbs.includes('patch') && type === 'part')
    .map(({ name }) => name);
  const usual = field[0]?.name === 'status' && endpoints.includes('status') ? 'status' : '';
  const subresource = random.chance(0.8) ? usual : random.pick(['', ...endpoints]);
  return { operation, subresource, ...variationOf(sources, object, field) };
}

/** Fields that many kinds share are picked less often in each. */
function pickField(fields: readonly Field[], random: Prng, { statusWeight }: { readonly statusWeight: number }): Field {
  for (;;) {
    const field = random.pick(fields);
    const name = fieldName(field);
    let weight = name.startsWith('status') ? statusWeight : 1;
    if (/(^|\.)metadata\./.test(name) || field.length === 1) weight *= name.includes('managedFields') ? 0.04 : 0.25;
    if (/template\.spec\.[^.]+\./.test(name)) weight *= 0.1;
    if (random.chance(weight)) return field;
  }
}

/** Returns how many links of the field exist in the value. */
export function depthIn(value: Json | undefined, [link, ...rest]: Field): number {
  if (link === undefined) return 0;
  return Math.max(0, ...stepsIn(value, link).map((step) => 1 + depthIn(valueAt(value, [step]), rest)));
}

/** The place of a field in an object. */
export interface Reached {
  /** The object with plausible values for the field and its parents, where it lacked them. */
  readonly filled: JsonObject;
  readonly path: Path;
  /** The path of the outermost value that was added, or else of the field. */
  readonly outermost: Path;
}

/** Finds a field in an object, and adds it if it is missing: of `draws` samples, the one that comes closest. */
export function reach({ samples, random }: Sources, object: JsonObject, field: Field, draws = 1): Reached {
  const path: Step[] = [];
  let filled = object;
  let firstMissing: number | undefined;
  for (const [i, link] of field.entries()) {
    const parent = valueAt(filled, path);
    const depth = (step: Step): number => depthIn(valueAt(parent, [step]), field.slice(i + 1));
    const [existing] = stepsIn(parent, link).toSorted((a, b) => depth(b) - depth(a));
    path.push(existing ?? (link.name === '[]' ? 0 : link.name === '{}' ? keyOf(link) : link.name));
    if (existing === undefined) firstMissing ??= path.length;
    if ((valueAt(filled, path) ?? null) !== null) continue;
    const rest = [...field.slice(i + 1), ...linksOf(field.at(-1) as Link).slice(0, 1)];
    const drawn = Array.from({ length: draws }, () => samples.plausible(link, random));
    filled = withEdits(filled, [
      { path, value: drawn.reduce((a, b) => (depthIn(b, rest) > depthIn(a, rest) ? b : a)) },
    ]);
  }
  return { filled, path, outermost: path.slice(0, firstMissing) };
}

/** If the object lacks parents of the field, the edit sets the outermost of them. */
function variationOf(sources: Sources, object: JsonObject, field: Field): Pick<Case, 'title' | 'edit'> {
  const { filled, path, outermost } = reach(sources, object, field);
  const { variation, value } = vary({ ...sources, link: field.at(-1) as Link, current: valueAt(filled, path) ?? null });
  const isRemoved = value === undefined && valueAt(object, path) !== undefined;
  const outer = isRemoved
    ? undefined
    : valueAt(edited(filled, value === undefined ? { path } : { path, value }), outermost);
  return {
    title: `${fieldName(field)} ${variation}`,
    edit: { path: outermost, ...(outer === undefined ? {} : { value: outer }) },
  };
}
