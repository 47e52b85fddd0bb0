import type { RecordedRequest } from '../inject/types.d.ts';
import type { Trigger } from './disturbance.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Change } from './observer.ts';
import { describeRequest, ETCD_RESOURCE, isForLease, isSuccess, resourceOf, WORKLOAD_USER } from './requests.ts';
import { differingPaths, type Entry, ETCD_KEY, titleOf } from './state/entry.ts';
import { comparedPart, type IgnoreRule } from './state/ignore.ts';
import type { Timeline } from './timeline.ts';

/** Follows the changes and requests of one run: it knows how long the cluster has been idle, and fills the timeline. */
export class Activity {
  /** The current step: 0 while the program starts, then the number of the `--workload` command. */
  step = 0;
  /** The number of changes so far that can affect a comparison. */
  changes = 0;
  /** The longest idle time before a change, while no command was running. */
  longestGapMs = 0;
  isCommandRunning = false;
  /** The successful writes that faults can be aimed at. */
  readonly writes: Trigger[] = [];
  /** When the program last opened a watch of each resource. */
  readonly watchedAtMs = new Map<string, number>();
  /** The store's revision when the program had started. */
  startRevision = 0;
  readonly #timeline: Timeline;
  readonly #ignore: readonly IgnoreRule[];
  readonly #stepsByKind = new Map<string, Set<number>>();
  #clock = { ms: 0, readAtMs: 0 };
  #lastChangeMs = 0;
  #lastRequestMs = 0;
  #lastChange: { readonly entry: Entry; readonly text: string } | undefined;

  constructor(timeline: Timeline, ignore: readonly IgnoreRule[]) {
    this.#timeline = timeline;
    this.#ignore = ignore;
  }

  /** The time since the last change, or since `touch`. */
  get idleMs(): number {
    return this.#now() - this.#lastChangeMs;
  }

  /** The time since the last request of the program, apart from those for its lease. */
  get silentMs(): number {
    return this.#now() - this.#lastRequestMs;
  }

  get lastChange(): { readonly entry: Entry; readonly text: string } | undefined {
    return this.#lastChange;
  }

  /** Restarts the idle time, because something happened that the program may react to. */
  touch(): void {
    this.#lastChangeMs = this.#now();
  }

  noteChange({ before, after }: Change): void {
    const entry = after ?? before;
    if (entry === undefined) return;
    const [old, now] = [before && comparedPart(before, this.#ignore), after && comparedPart(after, this.#ignore)];
    const paths = differingPaths(old, now)
      .map((path) => path.join('.'))
      .filter((path) => !BOOKKEEPING.test(path));
    if (paths.length === 0) return;
    const what =
      before === undefined ? 'created' : after === undefined ? 'deleted' : `changed: ${paths.slice(0, 4).join(', ')}`;
    const text = `${titleOf(entry)} ${what}`;
    this.#timeline.add({
      kind: 'change',
      source: entry.kind,
      text,
      bar: { lane: entry.kind, kind: 'answered', toMs: this.#timeline.now() },
    });
    this.#stepsByKind.set(entry.kind, (this.#stepsByKind.get(entry.kind) ?? new Set<number>()).add(this.step));
    this.#lastChange = { entry, text };
    if (!this.isCommandRunning) this.longestGapMs = Math.max(this.longestGapMs, this.idleMs);
    this.changes++;
    this.touch();
  }

  noteRequest(request: RecordedRequest): void {
    const { user, verb, isWrite, code, atMs } = request;
    const now = this.#timeline.now();
    if (resourceOf(request) === '' || (user === WORKLOAD_USER && !isWrite)) return;
    const kind = isForLease(request) ? 'lease' : isWrite ? 'write' : 'read';
    if (user !== WORKLOAD_USER && kind !== 'lease') {
      this.#lastRequestMs = this.#now();
      if (verb === 'watch') this.watchedAtMs.set(resourceOf(request), now);
    }
    const bar = { lane: `${user} writes`, kind: isSuccess(request) ? 'answered' : 'unknown', toMs: now } as const;
    const line = { kind, source: user, text: `${describeRequest(request)} → ${code}` } as const;
    this.#timeline.add(kind === 'write' ? { ...line, bar } : line, now - Math.max(0, Date.now() - atMs));
  }

  /**
   * Returns the time without the periods in which this process, and with it the API server, did not get to run. Waits
   * read it at every poll, so a longer interval means that the machine is overloaded.
   */
  #now(): number {
    const readAtMs = this.#timeline.now();
    this.#clock = {
      ms: this.#clock.ms + Math.min(readAtMs - this.#clock.readAtMs, 2 * RUNNER_LIMITS.pollMs),
      readAtMs,
    };
    return this.#clock.ms;
  }

  /** Returns the resources that the program watches, each with the steps in which it changed. */
  watched(): ReadonlyMap<string, ReadonlySet<number>> {
    const stepsOf = (resource: string): readonly number[] =>
      [...this.#stepsByKind].flatMap(([kind, steps]) => (isPluralOf(kind, resource) ? [...steps] : []));
    return new Map([...this.watchedAtMs.keys()].map((resource) => [resource, new Set(stepsOf(resource))]));
  }
}

/** Fields that change with other fields, or on a timer of the control plane. */
const BOOKKEEPING = /^metadata\.(?:managedFields|generation|resourceVersion)|\.lastHeartbeatTime$/;

export function isPluralOf(kind: string, resource: string): boolean {
  if (kind === ETCD_KEY) return resource === ETCD_RESOURCE;
  const name = kind.toLowerCase();
  return [name, `${name}s`, `${name}es`, name.replace(/y$/, 'ies')].includes(resource);
}
