import type { TestContext } from 'node:test';
import { planRestore } from '../../../backup/read/plan.ts';
import { findArchive } from '../../../cli/flags/drill-options.ts';
import { withArchive } from '../../../history/archive/open.ts';
import type { Installation } from '../../kit/installation.ts';
import { type Machine, WAIT } from '../../kit/masters.ts';
import { eventually } from '../../kit/wait.ts';
import { readRevision } from '../failover/items.ts';

export type Masters = readonly [first: Machine, second: Machine, third: Machine];

/** The cluster that the observers share. */
export interface Cluster extends Installation {
  readonly machines: Masters;
}

/**
 * Checks one subject across one recovery. The phases are in the order of their calls. Observers go through each phase
 * at the same time, so one may restart a master only in a phase in which no other needs it.
 */
export interface Observer {
  readonly name: string;
  /** A restore keeps these writes. */
  beforePoint?(): Promise<void>;
  /** A restore loses these writes. */
  afterPoint?(): Promise<void>;
  /** The first master has stopped, and the others are lost next. Every recovery loses these writes. */
  withoutFirst?(): Promise<void>;
  /** All three masters of the new generation are ready. */
  afterRecovery(): Promise<void>;
}

/** Runs a phase of each observer as a subtest, and returns the observers that have not failed. */
export async function observe(
  t: TestContext,
  observers: readonly Observer[],
  phase: Exclude<keyof Observer, 'name'>,
): Promise<readonly Observer[]> {
  const unfinished = new Set(observers.filter((observer) => phase in observer));
  await Promise.all(
    [...unfinished].map((observer) =>
      t.test(`${observer.name}: ${phase}`, async () => {
        await observer[phase]?.();
        unfinished.delete(observer);
      }),
    ),
  );
  return observers.filter((observer) => !unfinished.has(observer));
}

/** Waits until the current revision can be restored, and returns it. */
export async function untilRestorable(master: Machine): Promise<number> {
  const revision = await eventually('the current revision', () => readRevision(master), WAIT);
  const settings = findArchive(new Map([['data-dir', master.dataDir]]));
  const plan = () => withArchive(settings, (archive) => planRestore(archive, { type: 'revision', revision }));
  await eventually('the archive has all writes', plan, { ...WAIT, everyMs: 500 });
  return revision;
}
