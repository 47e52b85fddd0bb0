import { setTimeout as sleep } from 'node:timers/promises';
import type { RecordedRequest } from '../fault-injection/types.d.ts';
import type { Trigger } from './fault.ts';
import type { Fixture } from './fixture.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { objectOf, targetOf, WORKLOAD_USER } from './requests.ts';

type Kind = Pick<Trigger, 'step' | 'by' | 'verb' | 'resource'>;
/** Reports whether a request is the write that a trigger names, or a later one that takes its place. */
export type Reaches = (trigger: Trigger) => boolean;

interface Tally {
  attempts: number;
  changes: number;
  open: number;
}

interface OpenWrite {
  readonly kind: Kind;
  readonly tally: Tally;
  readonly attempt: number;
  /** The store's revision when it arrived. */
  readonly revision: number;
}

/** Numbers the writes of a run, and records those that change something. */
export class WriteCounter {
  readonly #fixture: Fixture;
  readonly #tallies = new Map<string, Tally>();
  /** By request ID. */
  readonly #open = new Map<number, OpenWrite>();

  constructor(fixture: Fixture) {
    this.#fixture = fixture;
  }

  /** Counts a write that has arrived, on the assumption that it will change something. */
  begin(request: RecordedRequest): Reaches {
    const { activity, observer } = this.#fixture;
    const by = request.user === WORKLOAD_USER ? 'workload' : 'program';
    const kind = { step: activity.step, by, verb: request.verb, resource: targetOf(request) } as const;
    const tally = this.#tallies.get(keyOf(kind)) ?? { attempts: 0, changes: 0, open: 0 };
    this.#tallies.set(keyOf(kind), tally);
    const write = { kind, tally, attempt: ++tally.attempts, revision: observer.revision };
    this.#open.set(request.id, write);
    const reaches = reachesOf(write, tally.changes + ++tally.open);
    return (trigger) => reaches(trigger) && [undefined, request.name].includes(trigger.name);
  }

  /** Forgets a write that has ended. */
  end({ id }: RecordedRequest): void {
    const write = this.#open.get(id);
    if (write !== undefined) write.tally.open--;
    this.#open.delete(id);
  }

  /** Counts a write that has been applied. */
  async commit(request: RecordedRequest): Promise<Reaches> {
    const write = this.#open.get(request.id);
    if (write === undefined) return () => false;
    const { kind, tally, revision } = write;
    const isCreate = kind.verb === 'create';
    const isChange = isCreate || kind.by === 'workload' || (await this.#hasChanged(request, revision));
    this.end(request);
    if (!isChange) return reachesOf(write, 0);
    this.#fixture.leadership.effective.add(request.id);
    const names = { object: objectOf(request), ...(!isCreate && request.name !== '' && { name: request.name }) };
    const condition = request.isConditional && { isConditional: request.isConditional };
    this.#fixture.activity.writes.push({ ...kind, nth: ++tally.changes, counts: 'changes', ...condition, ...names });
    return reachesOf(write, tally.changes);
  }

  async #hasChanged(request: RecordedRequest, revision: number): Promise<boolean> {
    const { activity, observer } = this.#fixture;
    if (activity.hasChanged(request, revision)) return true;
    const known = observer.catchUp().then(
      () => activity.hasChanged(request, revision),
      () => true,
    );
    return Promise.race([known, sleep(RUNNER_LIMITS.effectMs, true, { ref: false })]);
  }
}

const keyOf = ({ step, by, verb, resource }: Kind): string => `${step} ${by} ${verb} ${resource}`;

const reachesOf =
  ({ kind, attempt }: OpenWrite, change: number): Reaches =>
  (trigger) =>
    keyOf(trigger) === keyOf(kind) && (trigger.counts === 'changes' ? change : attempt) >= trigger.nth;
