import { EMPTY_WATCH_CREATE_REQUEST } from '../../proto/gen/etcd.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import type { Change, RevisionLog } from '../checkers/revision-log.ts';
import type { SimClock } from './clock.ts';
import type { Plan } from './plan.ts';
import { changeOf, type Records, revisionOf } from './records.ts';
import type { ActiveRun, SimMember } from './sim-member.ts';
import type { Violations } from './violations.ts';

/** The parts of the world that the recorder uses. */
interface Recording {
  readonly plan: Plan;
  readonly clock: SimClock;
  readonly log: RevisionLog;
  readonly records: Records;
  readonly violations: Violations;
  readonly revisionMs: Map<number, number>;
  compareKeys(name: string, machine: Machine): void;
  checkMember(member: SimMember): void;
}

/** After this many batches of events a member checks its own invariants, which costs as much as reading all keys. */
const BATCHES_PER_CHECK = 8;

/** Follows everything that one run of a member publishes, for the log against which all else is checked. */
export async function recordRun(world: Recording, at: SimMember, run: ActiveRun): Promise<void> {
  const { name } = at;
  const { comparesEvery = 1 } = world.plan;
  const stream = run.client.watch();
  const startRevision = Math.max(1, run.member.machine.compactRevision);
  stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: '\0', rangeEnd: '\0', startRevision, prevKv: true });
  let compacted = 0;
  let batches = 0;
  for (;;) {
    const batch = await Promise.race([stream.next().catch(() => undefined), run.died]);
    if (batch === undefined) return;
    if (run.member.machine.revision % comparesEvery === 0) world.compareKeys(name, run.member.machine);
    if (++batches % (BATCHES_PER_CHECK * comparesEvery) === 0) world.checkMember(at);
    for (const { canceled, compactRevision, events } of batch) {
      if (canceled) {
        // It was behind when the history was compacted. Other members have reported the events that it missed.
        if (compactRevision <= compacted) return;
        compacted = compactRevision;
        stream.create({
          ...EMPTY_WATCH_CREATE_REQUEST,
          key: '\0',
          rangeEnd: '\0',
          startRevision: compactRevision + 1,
          prevKv: true,
        });
        continue;
      }
      const changes = new Map<number, Change[]>();
      for (const event of events) {
        const revision = revisionOf(event);
        const known = changes.get(revision);
        if (known === undefined) changes.set(revision, [changeOf(event)]);
        else known.push(changeOf(event));
      }
      // At the compact revision itself only the last change of a key is kept, and no previous value.
      for (const [revision, all] of changes)
        if (revision > Math.max(compacted, startRevision)) record(world, name, revision, all);
    }
  }
}

function record(world: Recording, name: string, revision: number, changes: readonly Change[]): void {
  const isNew = world.log.changesAt(revision) === undefined;
  const known = world.log.record(revision, changes, { mayLack: world.records.compactions.has(revision) });
  if (known !== undefined)
    world.violations.push(`revision ${revision}: ${name} has ${textOf(changes)}, others ${textOf(known)}`);
  if (!isNew) return;
  world.revisionMs.set(revision, world.clock.nowMs());
  for (const { key, value } of changes) {
    if (value !== undefined || !key.startsWith('l/')) continue;
    const lease = world.records.leases.findLast((open) => open.key === key);
    if (lease !== undefined) lease.goneMs ??= world.clock.nowMs();
  }
}

function textOf(changes: readonly Change[]): string {
  return changes
    .map(({ key, value, previous, lease = 0n }) => {
      const on = lease === 0n ? '' : ` on lease ${lease.toString(16)}`;
      return `${key}=${value ?? '(deleted)'}${on} (was ${previous ?? 'nothing'})`;
    })
    .join(' ');
}
