import type { Violations } from './operation.ts';

/** An object as an informer holds it. */
export interface HeldObject {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: number;
  /** All other relevant state, as a string. */
  readonly value: string;
  /**
   * The resourceVersion that the writer replaced, or 0 if it created the object. Undefined if another client wrote this
   * version.
   */
  readonly replaces: number | undefined;
}

/** The steps of an informer's cache, in order. */
export type InformerStep =
  /** Everything was replaced by a list, or by the initial state of a streaming list. */
  | { readonly type: 'list'; readonly revision: number; readonly objects: readonly HeldObject[] }
  | { readonly type: 'event'; readonly kind: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: HeldObject }
  | { readonly type: 'bookmark'; readonly revision: number };

export interface InformerRecord {
  readonly name: string;
  readonly steps: readonly InformerStep[];
}

/** A write that was acknowledged. */
export interface AcknowledgedChange {
  readonly name: string;
  readonly resourceVersion: number;
  readonly value: string;
}

/** One change of one object as the watches reported it. */
interface Change {
  readonly kind: 'put' | 'delete';
  readonly object: HeldObject;
}

/** The revisions between a list and a later point, of which a watch reported every change: (from, through]. */
interface Span {
  readonly informer: string;
  readonly from: number;
  through: number;
  readonly received: Set<number>;
}

/**
 * Checks the guarantees of an informer. Its revision never decreases. Every change arrives once, and is consistent with
 * the previous content of the cache. Within the periods that its watches covered, no change is missing that another
 * informer received or that was acknowledged to its writer. Every list equals the state to which these changes lead.
 * `trueState`: the objects at the end, which every cache must equal.
 */
export function checkInformers(
  records: readonly InformerRecord[],
  writes: readonly AcknowledgedChange[],
  trueState?: readonly HeldObject[],
): Violations {
  const changes = new Map<number, Change>();
  const violations: string[] = [];
  const replays = records.map((record) => new Replay(record, changes));
  for (const replay of replays) violations.push(...replay.violations);
  const spans = replays.flatMap((replay) => replay.spans);
  violations.push(...checkMissing(spans, changes, writes));
  violations.push(...checkLists(records, spans, changes));
  if (trueState !== undefined)
    for (const [i, replay] of replays.entries())
      violations.push(...checkEnd(records[i]?.name ?? '', replay.objects, trueState));
  return violations;
}

/**
 * Replays one informer's history, and records steps that are inconsistent in themselves or with what other informers
 * received.
 */
class Replay {
  readonly violations: string[] = [];
  readonly spans: Span[] = [];
  objects = new Map<string, HeldObject>();
  readonly #name: string;
  readonly #changes: Map<number, Change>;
  #revision = 0;

  constructor({ name, steps }: InformerRecord, changes: Map<number, Change>) {
    this.#name = name;
    this.#changes = changes;
    for (const step of steps) this.#take(step);
  }

  #take(step: InformerStep): void {
    switch (step.type) {
      case 'list':
        if (step.revision < this.#revision)
          this.#report(`was listed ${step.revision} after it had come to ${this.#revision}`);
        this.objects = new Map(step.objects.map((object) => [object.name, object]));
        this.#revision = step.revision;
        this.spans.push({ informer: this.#name, from: step.revision, through: step.revision, received: new Set() });
        return;
      case 'event':
        this.#event(step.kind, step.object);
        return;
      case 'bookmark':
        if (step.revision < this.#revision)
          this.#report(`got a bookmark for ${step.revision} after it had come to ${this.#revision}`);
        this.#comeTo(step.revision);
    }
  }

  #event(kind: 'ADDED' | 'MODIFIED' | 'DELETED', object: HeldObject): void {
    const { name, resourceVersion, replaces } = object;
    const received = `received ${kind} ${name} at ${resourceVersion}`;
    if (resourceVersion <= this.#revision) this.#report(`${received} after it had come to ${this.#revision}`);
    const held = this.objects.get(name);
    if (kind === 'ADDED' && held !== undefined) this.#report(`${received}, and held it of ${held.resourceVersion}`);
    if (kind !== 'ADDED' && held === undefined) this.#report(`${received}, and did not hold it`);
    if (kind === 'MODIFIED' && held !== undefined) {
      if (held.uid !== object.uid)
        this.#report(`${received}, which is another object than the one of ${held.resourceVersion}`);
      else if (replaces !== undefined && replaces !== held.resourceVersion)
        this.#report(`${received}, which replaced ${replaces}, and held ${held.resourceVersion}`);
    }
    if (kind === 'DELETED' && held !== undefined && (held.uid !== object.uid || held.value !== object.value))
      this.#report(`${received} as ${object.value}, and held ${held.value}`);
    this.#agree(kind, object);
    if (kind === 'DELETED') this.objects.delete(name);
    else this.objects.set(name, object);
    this.spans.at(-1)?.received.add(resourceVersion);
    this.#comeTo(resourceVersion);
  }

  /** Checks that all clients report the same change for a revision. */
  #agree(kind: string, object: HeldObject): void {
    const change: Change = { kind: kind === 'DELETED' ? 'delete' : 'put', object };
    const known = this.#changes.get(object.resourceVersion);
    if (known === undefined) this.#changes.set(object.resourceVersion, change);
    else if (textOf(known) !== textOf(change))
      this.#report(
        `received ${textOf(change)} at ${object.resourceVersion}, where another one received ${textOf(known)}`,
      );
  }

  #comeTo(revision: number): void {
    this.#revision = Math.max(this.#revision, revision);
    const span = this.spans.at(-1);
    if (span !== undefined) span.through = Math.max(span.through, revision);
  }

  #report(what: string): void {
    this.violations.push(`informer ${this.#name} ${what}`);
  }
}

function checkMissing(
  spans: readonly Span[],
  changes: ReadonlyMap<number, Change>,
  writes: readonly AcknowledgedChange[],
): Violations {
  const acknowledged = new Map(writes.map((write) => [write.resourceVersion, `${write.name}=${write.value}`]));
  const known = new Map([...changes].map(([revision, change]) => [revision, textOf(change)]));
  const violations: string[] = [];
  for (const [revision, text] of acknowledged) {
    const received = known.get(revision);
    if (received !== undefined && received !== text)
      violations.push(`${text} was acknowledged with ${revision}, and received as ${received}`);
    known.set(revision, text);
  }
  const revisions = [...known.keys()].sort((a, b) => a - b);
  for (const { informer, from, through, received } of spans)
    for (const revision of revisions)
      if (revision > from && revision <= through && !received.has(revision))
        violations.push(
          `informer ${informer} came from ${from} to ${through} and did not receive ${known.get(revision)} at ${revision}`,
        );
  return violations;
}

/** Checks that a list within a period covered by a watch equals the period's initial state plus the changes since. */
function checkLists(
  records: readonly InformerRecord[],
  spans: readonly Span[],
  changes: ReadonlyMap<number, Change>,
): Violations {
  const begins = new Map<number, readonly HeldObject[]>();
  const lists = records.flatMap(({ name, steps }) =>
    steps.flatMap((step) => (step.type === 'list' ? [{ name, revision: step.revision, objects: step.objects }] : [])),
  );
  for (const { revision, objects } of lists) if (!begins.has(revision)) begins.set(revision, objects);
  const ordered = [...changes].sort(([a], [b]) => a - b);
  return lists.flatMap(({ name, revision, objects }) => {
    const cover = spans.find(({ from, through }) => from <= revision && revision <= through);
    const begin = cover === undefined ? undefined : begins.get(cover.from);
    if (cover === undefined || begin === undefined) return [];
    const state = new Map(begin.map((object) => [object.name, object]));
    for (const [at, { kind, object }] of ordered) {
      if (at <= cover.from || at > revision) continue;
      if (kind === 'delete') state.delete(object.name);
      else state.set(object.name, object);
    }
    const difference = differenceOf(objects, [...state.values()]);
    return difference === undefined ? [] : [`informer ${name} was listed at ${revision} ${difference}`];
  });
}

function checkEnd(
  name: string,
  objects: ReadonlyMap<string, HeldObject>,
  trueState: readonly HeldObject[],
): Violations {
  const difference = differenceOf([...objects.values()], trueState);
  return difference === undefined ? [] : [`informer ${name} ended with ${difference}`];
}

/** Returns the differences between `got` and `expected`, in both directions. */
function differenceOf(got: readonly HeldObject[], expected: readonly HeldObject[]): string | undefined {
  const lines = (objects: readonly HeldObject[]): Map<string, string> =>
    new Map(objects.map((object) => [object.name, `${object.name}=${object.value} of ${object.resourceVersion}`]));
  const [have, want] = [lines(got), lines(expected)];
  for (const name of new Set([...have.keys(), ...want.keys()])) {
    if (have.get(name) === want.get(name)) continue;
    return `${have.get(name) ?? `no ${name}`}, where it is ${want.get(name) ?? `no ${name}`}`;
  }
  return undefined;
}

const textOf = ({ kind, object }: Change): string =>
  kind === 'delete' ? `${object.name} deleted` : `${object.name}=${object.value}`;
