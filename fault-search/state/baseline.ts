import { assert } from '../../base/assert.ts';
import { type Finding, warningIf } from '../finding.ts';
import { describeDifference } from './difference.ts';
import {
  differingPaths,
  type Entry,
  isList,
  isObject,
  type Json,
  type JsonObject,
  type Path,
  type Snapshot,
  titleOf,
  valueAt,
  without,
} from './entry.ts';
import type { IgnoreRule } from './ignore.ts';
import { compareLifetimes } from './lifetimes.ts';
import { type Groups, type Normal, type NormalizeOptions, normalize, sharedPrefix } from './normalize.ts';
import { isPlainlyRandom, RandomValues } from './random-values.ts';

/** The last state of a run that matched the baseline. */
export interface Checkpoint {
  readonly step: number;
  readonly snapshot: Snapshot;
}

interface Step {
  readonly groups: Groups;
  /** The ids whose number of entries differs between the runs. */
  readonly uncertain: ReadonlySet<string>;
  readonly random: RandomValues;
}

/** The states that baseline runs reached after each step. Whatever differs between those runs is not compared. */
export class Baseline {
  readonly #ignore: readonly IgnoreRule[];
  /** By kind: the prefixes of names that differ between the runs, longest first. */
  readonly #prefixes = new Map<string, readonly string[]>();
  /** Kinds and names that occur in every run. */
  readonly #constantNames = new Set<string>();
  /** By id: the paths whose values differ between the runs. */
  readonly #varying = new Map<string, Set<string>>();
  readonly #steps: readonly Step[];
  /** By run and step. */
  readonly #runs: readonly (readonly Groups[])[];
  /** By text. */
  readonly #races = new Map<string, Finding>();
  readonly #cache: NormalizeOptions['cache'] = new WeakMap();
  /** The objects that the program may replace whenever it starts. */
  readonly #renewed: ReadonlySet<string>;

  /**
   * `runs` has a snapshot per step for each run. The first run is complete; others may end early.
   * `startup` has the keys that the program wrote when the first run started; it may renew them at any start.
   */
  constructor(
    runs: readonly (readonly Snapshot[])[],
    ignore: readonly IgnoreRule[],
    startup: ReadonlySet<string> = new Set(),
  ) {
    this.#ignore = ignore;
    const steps = (runs[0] ?? []).map((_, step) => runs.flatMap((run) => run.slice(step, step + 1)));
    // Names often contain the name of their namespace.
    const kinds = new Set(['Namespace', ...steps.flat(2).map(({ kind }) => kind)]);
    for (const snapshots of steps) this.#learnNames(snapshots, kinds);
    this.#runs = runs.map((run) => run.map((snapshot) => this.#grouped(snapshot)));
    this.#steps = steps.map((_, step) => {
      const ofStep = this.#runs.flatMap((run) => run.slice(step, step + 1));
      return { ...this.#learnFields(ofStep), random: new RandomValues(ofStep) };
    });
    const first = [...(this.#steps[0]?.groups.values() ?? [])].flat();
    const renewed = first.filter(({ kind, entry }) => startup.has(entry.key) && !kind.startsWith('PersistentVolume'));
    this.#renewed = new Set(renewed.map(titleOf));
  }

  /** Returns the differences between a snapshot and the baseline runs after the same step, and the losses since. */
  compare(step: number, snapshot: Snapshot, since?: Checkpoint): readonly Finding[] {
    const expected = this.#steps[step];
    assert(expected !== undefined, 'the first baseline run has every step');
    const { groups, uncertain, random } = expected;
    const [found, from] = [this.#grouped(snapshot), this.#grouped(since?.snapshot ?? [])];
    const previous = since && this.#steps[Math.max(since.step, step - 1)];
    const differences = [...new Set([...groups.keys(), ...found.keys()])].flatMap((id) => {
      if (uncertain.has(id)) return [];
      const [usual = [], actual = []] = [groups.get(id), found.get(id)];
      const differenceOf = (group: readonly Normal[]): Finding | undefined =>
        describeDifference(this.#stable(usual), this.#stable(group));
      // Reordering costs time, and most objects are equal without it.
      const finding = differenceOf(actual) && differenceOf(reordered(actual, usual));
      if (finding?.kind !== 'missing' || previous?.uncertain.has(id)) return finding ?? [];
      // A step that a stalled watch has hidden may leave objects behind, as scaling up leaves claims.
      const skipped = (previous?.groups.get(id)?.length ?? 0) - (from.get(id)?.length ?? 0);
      return warningIf(usual.length - actual.length <= skipped, finding);
    });
    if (since === undefined) return [...differences, ...random.compare(found)];
    const usual = this.#runs.flatMap(({ [since.step]: start, [step]: to }) => (start && to ? { from: start, to } : []));
    const actual = { from, to: found };
    const losses = [...compareLifetimes(usual, actual), ...random.findRegenerated(usual, actual)];
    return [
      ...losses.map((one) => warningIf(this.#renewed.has(one.subject), one)),
      ...differences,
      ...random.compare(found),
    ];
  }

  /** What differs between the baseline runs without being plainly random. */
  get races(): readonly Finding[] {
    return [...this.#races.values()];
  }

  /** Lists the names and fields that are not compared because they differ between baseline runs. */
  varying(): readonly string[] {
    const title = (id: string): string => id.replace(/\.\S* \/?/, ' ');
    return [
      ...[...this.#prefixes].flatMap(([kind, prefixes]) => prefixes.map((prefix) => `${kind} ${prefix}*: the name`)),
      ...new Set(this.#steps.flatMap(({ uncertain }) => [...uncertain].map((id) => `${title(id)}: whether it exists`))),
      ...[...this.#varying].map(([id, paths]) => `${title(id)}: ${[...paths].join(', ')}`),
    ];
  }

  #grouped(snapshot: Snapshot): Groups {
    const groups = new Map<string, Normal[]>();
    const prefixOf = (entry: Entry): string | undefined => this.#prefixOf(entry);
    for (const normal of normalize(snapshot, { ignore: this.#ignore, prefixOf, cache: this.#cache })) {
      const group = groups.get(normal.id);
      if (group === undefined) groups.set(normal.id, [normal]);
      else group.push(normal);
    }
    return groups;
  }

  #prefixOf({ kind, name }: Entry): string | undefined {
    if (this.#constantNames.has(`${kind} ${name}`)) return undefined;
    return this.#prefixes.get(kind)?.find((prefix) => name.startsWith(prefix));
  }

  /** Finds names with a random part: those that only some of the runs have. */
  #learnNames(snapshots: readonly Snapshot[], kinds: ReadonlySet<string>): void {
    const normalized = () => snapshots.map((snapshot) => [...this.#grouped(snapshot).values()].flat());
    let runs = normalized();
    for (const kind of kinds) {
      const ofKind = runs.map((run) => run.filter((normal) => normal.kind === kind));
      const names = ofKind.map((run) => new Set(run.map(({ name }) => name)));
      const isShared = ({ name }: Normal): boolean => names.every((ofRun) => ofRun.has(name));
      for (const normal of ofKind.flat())
        if (isShared(normal) && normal.name === normal.entry.name) this.#constantNames.add(`${kind} ${normal.name}`);
      const [first = [], ...others] = ofKind.map((run) =>
        run.filter((one) => !isShared(one)).map(({ entry }) => entry.name),
      );
      const found = first.flatMap(
        (name) =>
          sharedPrefix(
            name,
            others.flat().filter((other) => other !== name),
          ) ?? [],
      );
      if (found.length === 0) continue;
      if (!isPlainlyRandom([first, ...others])) this.#noteRace(`${kind} ${found[0]}*`, 'has other names in some runs');
      const prefixes = new Set([...(this.#prefixes.get(kind) ?? []), ...found]);
      this.#prefixes.set(
        kind,
        [...prefixes].sort((a, b) => b.length - a.length),
      );
      runs = normalized();
    }
  }

  #learnFields(runs: readonly Groups[]): Omit<Step, 'random'> {
    const [groups = new Map<string, readonly Normal[]>()] = runs;
    const uncertain = new Set<string>();
    for (const [id, [any]] of new Map(runs.flatMap((run) => [...run]))) {
      const models = groups.get(id) ?? [];
      const aligned = runs.map((run) => reordered(run.get(id) ?? [], models));
      if (aligned.every(({ length }) => length === models.length))
        for (const i of models.keys()) this.#learnPaths(aligned.flatMap((group) => group[i] ?? []));
      else uncertain.add(id);
      if (uncertain.has(id) && any?.entry.lease === 0n) this.#noteRace(titleOf(any), 'exists only in some runs');
    }
    return { groups, uncertain };
  }

  /** Takes the versions of one object, one from each run. */
  #learnPaths([first, ...others]: readonly Normal[]): void {
    if (first === undefined) return;
    for (const other of others)
      for (const inner of differingPaths(first.body, other.body)) {
        const path = hasRandomKeys(first.body, other.body, inner.slice(0, -1)) ? inner.slice(0, -1) : inner;
        this.#varying.set(first.id, (this.#varying.get(first.id) ?? new Set<string>()).add(path.join('.')));
        const values = [first, ...others].map(({ body }) => valueAt(body, ...path));
        if (first.entry.lease === 0n && !isPlainlyRandom(values))
          this.#noteRace(titleOf(first), `differs in ${path.join('.')}`, describeDifference([first], [other])?.objects);
      }
  }

  #noteRace(subject: string, what: string, objects?: Finding['objects']): void {
    const text = `${subject} ${what}`;
    this.#races.set(text, { kind: 'varies', subject, text, isWarning: true, ...(objects && { objects }) });
  }

  #stable(group: readonly Normal[]): readonly Normal[] {
    const paths = this.#varying.get(group[0]?.id ?? '');
    return inOrder(
      paths ? group.map((one) => ({ ...one, body: without(one.body, (path) => paths.has(path)) })) : group,
    );
  }
}

/** Sorts by the content first, so that a difference in the records does not pair the wrong objects. */
function inOrder(group: readonly Normal[]): readonly Normal[] {
  if (group.length < 2) return group;
  const keyOf = ({ metadata, status, ...content }: JsonObject): string =>
    [content, valueAt(metadata, 'labels'), valueAt(metadata, 'ownerReferences'), status, metadata]
      .map(canonical)
      .join();
  const keyed = group.map((one) => ({ one, key: keyOf(one.body) }));
  return keyed.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key))).map(({ one }) => one);
}

/** Returns a text that is equal for values which differ only in the order of their lists. */
function canonical(value: Json | undefined): string {
  if (isList(value)) return `[${value.map(canonical).sort()}]`;
  if (!isObject(value)) return JSON.stringify(value ?? null);
  return `{${Object.entries(value).map(([key, inner]) => canonical(key) + canonical(inner))}}`;
}

/** Returns a group in which each list that has the same items as in `models` also has the same order. */
function reordered(group: readonly Normal[], models: readonly Normal[]): readonly Normal[] {
  const bodies = inOrder(models).map(({ body }) => body);
  return inOrder(group).map((one, i) => ({ ...one, body: withOrderOf(bodies[i], one.body) as JsonObject }));
}

function withOrderOf(model: Json | undefined, value: Json): Json {
  if (model === value) return value;
  if (isObject(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, inner]) => [key, withOrderOf(valueAt(model, key), inner ?? null)]),
    );
  if (!isList(value) || !isList(model) || value.length !== model.length) return value;
  return canonical(model) === canonical(value) ? model : value.map((item, i) => withOrderOf(model[i], item));
}

/** Reports whether the maps at `path` each have a key that the other lacks. */
function hasRandomKeys(a: JsonObject, b: JsonObject, path: Path): boolean {
  const [one, other] = [valueAt(a, ...path), valueAt(b, ...path)];
  if (path.length === 0 || !isObject(one) || !isObject(other)) return false;
  const exceeds = (x: JsonObject, y: JsonObject): boolean => Object.keys(x).some((key) => !Object.hasOwn(y, key));
  return exceeds(one, other) && exceeds(other, one);
}
