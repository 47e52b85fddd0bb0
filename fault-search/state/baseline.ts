import { assert } from '../../base/assert.ts';
import type { Finding } from '../finding.ts';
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
  valueAt,
  without,
} from './entry.ts';
import { glob, type IgnoreRule } from './ignore.ts';
import { findReplaced } from './lifetimes.ts';
import { type Groups, type Normal, type NormalizeOptions, normalize, sorted } from './normalize.ts';
import { RandomValues } from './random-values.ts';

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

/** The states that undisturbed runs reached after each step. Whatever differs between those runs is not compared. */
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
  /** The kinds whose conditions record the way to a state. */
  readonly #withHistory: readonly string[];
  readonly #cache: NormalizeOptions['cache'] = new WeakMap();
  /** The ids that the program may replace whenever it starts. */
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
    this.#withHistory = [...new Set(runs.flat(2).flatMap((entry) => (hasHistory(entry) ? entry.kind : [])))];
    const [name, field] = [glob('*'), glob('status.conditions')];
    this.#ignore = [...ignore, ...this.#withHistory.map((kind) => ({ kind: glob(kind), name, field }))];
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
    this.#renewed = new Set(renewed.map(({ id }) => id));
  }

  /** Returns the differences between a snapshot and the undisturbed runs after the same step, and the losses since. */
  compare(step: number, snapshot: Snapshot, since?: Checkpoint): readonly Finding[] {
    const expected = this.#steps[step];
    assert(expected !== undefined, 'the first undisturbed run has every step');
    const { groups, uncertain, random } = expected;
    const found = this.#grouped(snapshot);
    const differences = [...new Set([...groups.keys(), ...found.keys()])].flatMap((id) => {
      if (uncertain.has(id)) return [];
      const [usual = [], actual = []] = [groups.get(id), found.get(id)];
      // A history may get its second entry only under faults.
      const skipped = actual.some(({ entry }) => hasHistory(entry)) ? 'status.conditions' : undefined;
      const differenceOf = (group: readonly Normal[]): Finding | undefined =>
        describeDifference(this.#stable(usual, skipped), this.#stable(group, skipped));
      // Reordering costs time, and most objects are equal without it.
      return (differenceOf(actual) && differenceOf(reordered(actual, usual))) ?? [];
    });
    if (since === undefined) return [...differences, ...random.compare(found)];
    const from = new Map([...this.#grouped(since.snapshot)].filter(([id]) => !this.#renewed.has(id)));
    const usual = this.#runs.flatMap(({ [since.step]: start, [step]: to }) => (start && to ? { from: start, to } : []));
    const actual = { from, to: found };
    return [
      ...findReplaced(usual, actual),
      ...differences,
      ...random.compare(found),
      ...random.findRegenerated(usual, actual),
    ];
  }

  /** Lists the names and fields that are not compared because they differ between undisturbed runs. */
  varying(): readonly string[] {
    const title = (id: string): string => id.replace(/\.\S* \/?/, ' ');
    return [
      ...this.#withHistory.map((kind) => `${kind}: status.conditions (a history)`),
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
      const prefixes = new Set([...(this.#prefixes.get(kind) ?? []), ...found]);
      this.#prefixes.set(
        kind,
        [...prefixes].sort((a, b) => b.length - a.length),
      );
      runs = normalized();
    }
  }

  #learnFields([groups = new Map(), ...others]: readonly Groups[]): { groups: Groups; uncertain: ReadonlySet<string> } {
    const uncertain = new Set<string>();
    for (const other of others) {
      for (const id of new Set([...groups.keys(), ...other.keys()])) {
        const a = inOrder(groups.get(id) ?? []);
        const b = reordered(other.get(id) ?? [], a);
        if (a.length !== b.length) uncertain.add(id);
        else for (const [i, { body }] of a.entries()) this.#learnPaths(id, body, b[i]?.body ?? {});
      }
    }
    return { groups, uncertain };
  }

  #learnPaths(id: string, a: JsonObject, b: JsonObject): void {
    for (const path of differingPaths(a, b)) {
      const varying = hasRandomKeys(a, b, path.slice(0, -1)) ? path.slice(0, -1) : path;
      this.#varying.set(id, (this.#varying.get(id) ?? new Set<string>()).add(varying.join('.')));
    }
  }

  #stable(group: readonly Normal[], skipped: string | undefined): readonly Normal[] {
    const paths = this.#varying.get(group[0]?.id ?? '');
    if (paths === undefined && skipped === undefined) return inOrder(group);
    return inOrder(
      group.map((normal) => ({
        ...normal,
        body: without(normal.body, (path) => path === skipped || paths?.has(path) === true),
      })),
    );
  }
}

function hasHistory({ body }: Entry): boolean {
  const conditions = valueAt(body, 'status', 'conditions');
  return isList(conditions) && new Set(conditions.map((one) => valueAt(one, 'type'))).size < conditions.length;
}

const inOrder = (group: readonly Normal[]): readonly Normal[] =>
  group.length < 2 ? group : sorted(group, ({ body }) => JSON.stringify(body));

/** Returns a group in which each list that has the same items as in `models` also has the same order. */
function reordered(group: readonly Normal[], models: readonly Normal[]): readonly Normal[] {
  const bodies = inOrder(models).map(({ body }) => body);
  return inOrder(group).map((one, i) => ({ ...one, body: withOrderOf(bodies[i], one.body) as JsonObject }));
}

function withOrderOf(model: Json | undefined, value: Json): Json {
  if (isObject(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, inner]) => [key, withOrderOf(valueAt(model, key), inner ?? null)]),
    );
  if (!isList(value) || !isList(model) || value.length !== model.length) return value;
  const [usual, actual] = [model, value].map((list) => String(list.map((item) => JSON.stringify(item)).sort()));
  return usual === actual ? model : value.map((item, i) => withOrderOf(model[i], item));
}

/** Returns the longest prefix that ends with a separator and that `name` shares with one of `others`. */
function sharedPrefix(name: string, others: readonly string[]): string | undefined {
  if (others.length === 0) return undefined;
  const prefixes = [...name.matchAll(/[-./:_]/g)].map(({ index }) => name.slice(0, index + 1));
  return prefixes.findLast((prefix) => others.some((other) => other.startsWith(prefix))) ?? '';
}

/** Reports whether the maps at `path` each have a key that the other lacks. */
function hasRandomKeys(a: JsonObject, b: JsonObject, path: Path): boolean {
  const [one, other] = [valueAt(a, ...path), valueAt(b, ...path)];
  if (path.length === 0 || !isObject(one) || !isObject(other)) return false;
  const exceeds = (x: JsonObject, y: JsonObject): boolean => Object.keys(x).some((key) => !Object.hasOwn(y, key));
  return exceeds(one, other) && exceeds(other, one);
}
