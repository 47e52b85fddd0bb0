import { isDeepStrictEqual } from 'node:util';
import { isList, isObject, type Json, type JsonObject, objectsAt, type Path, textAt, valueAt } from '../state/entry.ts';
import { itemsOf, keysOf, schemaOf, valueFor, withValue } from './values.ts';

interface Edit {
  readonly path: Path;
  /** Undefined for an absent field. */
  readonly value: Json | undefined;
}

interface Partner extends Edit {
  readonly original: Json;
}

/** Another value for one field of a sample. */
export interface Variation extends Edit {
  readonly type: 'count' | 'switch' | 'block' | 'value' | 'finalizer';
  readonly original: Json | undefined;
  /** The blocks that must be added, and the components that must be on, for the field to have an effect. */
  readonly needs: readonly Edit[];
  /** Another field that changes with it, because the two would conflict. */
  readonly partner?: Partner;
  /** Whether it removes, lowers or switches off. */
  readonly isSmaller: boolean;
  /** Whether it can only be set when the object is created. */
  readonly isFixed: boolean;
  /** Whether a sample, a test or a page of the project has this value. */
  readonly isAuthored: boolean;
  /** Lower is more likely to create and delete objects. */
  readonly rank: number;
  /** Returns the variations that need this one. */
  readonly inner: () => readonly Variation[];
  /** The same field with another value, in case this one is rejected. */
  readonly otherwise?: Variation | undefined;
}

/** A place in a sample, which may have no value. */
interface Field extends Edit, Pick<Variation, 'needs' | 'isFixed' | 'rank'> {
  readonly schema: Json | undefined;
  /** The values that other samples, tests and pages have here. */
  readonly examples: readonly Json[];
  readonly parent: Json | undefined;
}

/** The ranks up to which a variation is worth a run of its own, and from which it is within a type of Kubernetes. */
export const RANKS = { likely: 1, passedOn: 20 } as const;

/** A kind may have its settings beside these, as a Secret does. */
const STANDARD_FIELDS = ['apiVersion', 'kind', 'metadata', 'spec', 'status'];
const COUNT =
  /^(?:size|count|nodes|members|instances|shards|servers|workers)$|replicas$|(?:replica|node|member|instance)count$|clustersize$/i;
/** A text that a script or the reader must replace. */
const PLACEHOLDER = /^\$|\$\{|\{\{|^<.*>$|^$/;
const RELEASE = /(?:image|version|tag)$/i;
const SWITCH = /^enable|enabled$/i;
/** Such fields usually stop the operator, or change what it accepts. */
const NO_FEATURE = /pause|suspend|unmanaged|unsafe|insecure|skip|force|allow|debug|dryrun/i;
/** Embedded types of Kubernetes, which an operator usually only passes on. */
const PASSED_ON =
  /(?:securityContext|affinity|probes?|containers|sidecars|tolerations|volumes|selector|resources|constraints|annotations|labels|pullSecrets)$|^(?:env|envFrom|volumeMounts|metadata|lifecycle|dataSource(?:Ref)?)$/i;

/** Returns the changes that a sample's schema and the other samples suggest, the most promising first. */
export function variationsOf(
  sample: JsonObject,
  schema: Json | undefined,
  examples: readonly Json[] = [],
): readonly Variation[] {
  const root = { path: [], value: sample, schema, examples, parent: undefined, needs: [], isFixed: false, rank: 0 };
  const spec = fieldAt(root, 'spec');
  const beside = [...new Set([...keysOf(sample), ...keysOf(valueAt(schema, 'properties'))])]
    .filter((key) => !STANDARD_FIELDS.includes(key))
    .flatMap((key) => variationsAt(fieldAt(root, key), root));
  return [...within({ ...spec, value: spec.value ?? {} }), ...beside, ...finalizersOf(root)].sort(byRank);
}

/** Orders variations, the most promising first. */
export const byRank = (a: Variation, b: Variation): number => a.rank - b.rank || a.path.length - b.path.length;

/** Returns an object with the other values of some variations, or with their original ones. */
export function varied(
  object: JsonObject,
  variations: readonly Variation[],
  side: 'value' | 'original' = 'value',
): JsonObject {
  let result: Json | undefined = object;
  for (const { path, value } of variations.flatMap(({ needs }) => needs))
    if (typeof (valueAt(result, ...path) ?? false) !== 'object') result = withValue(result, path, value);
  for (const { type, path, [side]: value, partner } of variations) {
    if (partner !== undefined) result = withValue(result, partner.path, partner[side]);
    const old: readonly Json[] = itemsOf(valueAt(result, ...path));
    result = withValue(result, path, type === 'finalizer' ? [...old, ...itemsOf(value)] : value);
  }
  return result as JsonObject;
}

/**
 * Returns a likely variation that has failed, together with a change of a field that the error names: a component that
 * is switched off, or a text that is removed. Further such fields, and then its own fallback, follow in turn.
 */
export function withPartner(failed: Variation, sample: JsonObject, error: string): Variation | undefined {
  if (failed.rank > RANKS.likely || failed.partner !== undefined) return undefined;
  const words = error.toLowerCase().split(/\W+/);
  const partners = Object.entries(sample['spec'] ?? {}).flatMap(([key, value]: [string, Json]): Partner[] => {
    if (key === failed.path[1]) return [];
    if (valueAt(value, 'enabled') === true && words.includes(key.toLowerCase()))
      return [{ path: ['spec', key, 'enabled'], value: false, original: true }];
    const isNamed = typeof value === 'string' && words.includes(value.toLowerCase());
    return isNamed ? [{ path: ['spec', key], value: undefined, original: value }] : [];
  });
  const needing = (one: Variation, edit: Edit): Variation => ({
    ...one,
    needs: [edit, ...one.needs],
    inner: () => one.inner().map((inner) => needing(inner, edit)),
    otherwise: one.otherwise && needing(one.otherwise, edit),
  });
  const paired = partners.map((partner) => ({
    ...failed,
    partner,
    otherwise: undefined,
    inner: needing(failed, partner).inner,
  }));
  return inTurn([...paired, ...(failed.otherwise ? [failed.otherwise] : [])])[0];
}

/** Returns, for example, `spec.tls`, or `spec.mode=Cluster` if the field has several other values. */
export function describeVariation({ type, path, value }: Variation): string {
  if (type === 'finalizer') return `the finalizer ${value}`;
  return path.join('.') + (type === 'value' && /^[\w.-]{1,30}$/.test(String(value)) ? `=${value}` : '');
}

function fieldAt(field: Field, key: string): Field {
  const schema = schemaOf(field.schema, key);
  const rulesOf = (one: Json | undefined): string =>
    objectsAt(one, 'x-kubernetes-validations')
      .map((rule) => textAt(rule, 'rule'))
      .join(' ');
  const isFixed = rulesOf(field.schema).includes(`oldSelf.${key}`) || /oldSelf(?!\.)/.test(rulesOf(schema));
  const isInPodSpec =
    field.path.length > 1 && field.path.at(-1) === 'spec' && keysOf(field.value).includes('containers');
  const isPassedOn = isInPodSpec || PASSED_ON.test(key);
  return {
    path: [...field.path, key],
    value: valueAt(field.value, key) ?? undefined,
    schema,
    examples: field.examples
      .map((one) => valueAt(one, key) ?? [])
      .filter((found) => !isEmpty(found) && !(typeof found === 'string' && PLACEHOLDER.test(found))),
    parent: field.value,
    needs: field.needs,
    isFixed: field.isFixed || isFixed,
    rank: field.rank + (isPassedOn && field.rank < RANKS.passedOn ? RANKS.passedOn : 0),
  };
}

const isEmpty = (value: Json): boolean => isList(value) && value.length === 0;

/** Returns the variations of the fields of an object, or of the first item of a list. */
function within(field: Field): readonly Variation[] {
  const { value, schema, examples } = field;
  if (isList(value)) return isObject(value[0]) ? within(fieldAt(field, '0')) : [];
  if (!isObject(value)) return [];
  const declared = keysOf(valueAt(schema, 'properties'));
  const isOpen = declared.length === 0 || valueAt(schema, 'x-kubernetes-preserve-unknown-fields') === true;
  const keys = new Set([...keysOf(value), ...declared, ...(isOpen ? examples.flatMap(keysOf) : [])]);
  const off = ['enabled', 'enable'].find((key) => value[key] === false);
  if (off === undefined) return [...keys].flatMap((key) => variationsAt(fieldAt(field, key), field));
  // The other fields of a component that is off have no effect.
  return variationsAt(fieldAt(field, off), field).map((on) => ({
    ...on,
    inner: () =>
      within(inside({ ...field, value: { ...value, [off]: true } }, on)).filter(
        ({ path }) => !isDeepStrictEqual(path, on.path),
      ),
  }));
}

const inside = (field: Field, { path, value, needs, rank }: Variation): Field => ({
  ...field,
  needs: [...needs, { path, value }],
  rank: rank + 1,
});

function variationsAt(field: Field, parent: Field): readonly Variation[] {
  const { value, schema, examples } = field;
  const known = value ?? examples[0];
  const type = known === undefined ? textAt(schema, 'type') : typeof known;
  if (type === 'boolean') return switchesOf(field);
  if (type === 'number' || type === 'integer') return countsOf(field);
  if (type !== 'object' && type !== 'array') return choicesOf(field);
  if (value === undefined || isEmpty(value)) return additionsOf(field);
  const isRequired = itemsOf(valueAt(parent.schema, 'required')).includes(field.path.at(-1) ?? '');
  const removal = variation(field, { type: 'block', value: undefined, isSmaller: true, rank: 4 });
  return [...(isRequired ? [] : [removal]), ...otherListsOf(field), ...longerListsOf(field), ...within(field)];
}

function variation(
  { path, value: original, needs, isFixed, rank, examples }: Field,
  own: Pick<Variation, 'type' | 'value' | 'rank'> & Partial<Variation>,
): Variation {
  const isAuthored = examples.some((one) => isDeepStrictEqual(one, own.value));
  return {
    path,
    original,
    needs,
    isFixed,
    isAuthored,
    isSmaller: false,
    inner: () => [],
    ...own,
    rank: rank + own.rank,
  };
}

/** Returns the commonest value of the examples that differs from the sample's, and has its type. */
function otherExampleOf({ value, schema, examples }: Field): readonly Json[] {
  const original = value ?? valueAt(schema, 'default');
  const others = examples.filter((one) => typeof one === typeof (original ?? one) && !isDeepStrictEqual(one, original));
  const texts = others.map((one) => JSON.stringify(one));
  const counts = texts.map((text) => texts.filter((other) => other === text).length);
  const most = Math.max(...counts);
  return others.filter((_, i) => counts[i] === most).slice(0, 1);
}

function switchesOf(field: Field): readonly Variation[] {
  const { path, value, schema, parent } = field;
  const name = path.at(-1) ?? '';
  const original = value ?? valueAt(schema, 'default');
  const isNamed = SWITCH.test(name);
  const hasPods = keysOf(parent).some((key) => COUNT.test(key));
  const usual = isNamed ? Number(!(original && hasPods)) : 2 + Number(original === undefined);
  const rank = NO_FEATURE.test(name) ? 8 : usual;
  // Only the program knows the default of an absent field.
  return (original === undefined ? [true, false] : [!original]).map((other) =>
    variation(field, {
      type: 'switch',
      value: other,
      original,
      isSmaller: !other,
      rank: rank + (original === undefined && !other ? 3 : 0),
    }),
  );
}

function countsOf(field: Field): readonly Variation[] {
  const { path, value, schema, examples } = field;
  const name = path.at(-1) ?? '';
  const isCount = COUNT.test(name) && !/^(?:min|max)/.test(name);
  const [min, max] = [Number(valueAt(schema, 'minimum') ?? 1), Number(valueAt(schema, 'maximum') ?? Infinity)];
  const now = value ?? valueAt(schema, 'default') ?? (isCount ? Math.max(min, 1) : undefined);
  if (typeof now !== 'number')
    return [variation(field, { type: 'value', value: examples[0] ?? valueFor(schema, path), rank: 6 })];
  const choices = valueAt(schema, 'enum');
  // A quorum stays odd.
  const steps = now >= 3 && now % 2 === 1 ? [2, 1, -2, -1] : [1, 2, -1];
  const authored = isCount ? [] : otherExampleOf(field).map(Number);
  const others = [...authored, ...steps.map((step) => now + step), ...itemsOf(choices).map(Number)].filter(
    (n) => n !== now && n >= min && n <= max && (!isList(choices) || choices.includes(n)),
  );
  const rank = isCount ? (value === undefined ? 1 : 0) : 6;
  return inTurn(
    others
      .slice(0, isCount ? 3 : 1)
      .map((n) =>
        variation(field, { type: isCount ? 'count' : 'value', value: n, original: now, isSmaller: n < now, rank }),
      ),
  );
}

/** Varies a text that has an enumeration, or another value in an example. */
function choicesOf(field: Field): readonly Variation[] {
  const { path, value, schema } = field;
  const original = value ?? valueAt(schema, 'default');
  const choices = itemsOf(valueAt(schema, 'enum'));
  const others = choices.length > 0 ? choices : otherExampleOf(field);
  const rank = RELEASE.test(path.at(-1) ?? '') ? 2 : choices.length > 0 ? 3 : 6;
  return others
    .filter((other) => other !== original && other !== '' && other !== null)
    .map((other) => variation(field, { type: 'value', value: other, original, rank }));
}

/** Adds an absent block as another sample has it, or else as its schema requires. */
function additionsOf(field: Field): readonly Variation[] {
  const { path, schema, examples } = field;
  const built = isObject(schema) ? [valueFor(schema, path), valueFor(schema, path, { hasTexts: true })] : [];
  const values = [...examples.slice(0, 1), ...built]
    .map((value) => (valueAt(value, 'enabled') === false ? (withValue(value, ['enabled'], true) as Json) : value))
    .filter((value, i, all) => all.findIndex((one) => isDeepStrictEqual(one, value)) === i);
  return inTurn(
    values.map((value, i) => {
      const isAuthored = i === 0 && examples.length > 0;
      const added = variation(field, { type: 'block', value, isAuthored, rank: valueAt(value, 'enabled') ? 1 : 3 });
      return { ...added, inner: () => within(inside({ ...field, value }, added)) };
    }),
  );
}

/** Replaces a list with that of an example. Lists of as many objects are varied field by field instead. */
function otherListsOf(field: Field): readonly Variation[] {
  const { value: items } = field;
  if (!isList(items)) return [];
  const examples = field.examples.filter((one) => isList(one) && !(isObject(one[0]) && one.length === items.length));
  return otherExampleOf({ ...field, examples }).map((value) => variation(field, { type: 'value', value, rank: 3 }));
}

/** Repeats the last item of a list of named objects, such as racks or users, under another name. */
function longerListsOf(field: Field): readonly Variation[] {
  const items = itemsOf(field.value);
  const name = textAt(items.at(-1), 'name');
  if (name === '') return [];
  const value = [...items, withValue(items.at(-1), ['name'], `${name}2`) as Json];
  return [variation(field, { type: 'block', value, rank: 3 })];
}

/** Some operators clean up only if the user adds a finalizer. */
function finalizersOf(root: Field): readonly Variation[] {
  const field = fieldAt(fieldAt(root, 'metadata'), 'finalizers');
  return [...new Set(field.examples.flatMap(itemsOf))]
    .filter((name) => typeof name === 'string' && !itemsOf(field.value).includes(name))
    .map((name) =>
      variation({ ...field, isFixed: true, rank: 0 }, { type: 'finalizer', value: [name], isAuthored: true, rank: 1 }),
    );
}

/** Returns the first variation, with each further one as the fallback of the previous one. */
const inTurn = ([first, ...rest]: readonly Variation[]): readonly Variation[] =>
  first === undefined ? [] : [{ ...first, otherwise: inTurn(rest)[0] ?? first.otherwise }];
