import { CompareTarget, EMPTY_COMPARE, EMPTY_PUT_REQUEST } from '../proto/gen/etcd.ts';
import type { Fixture } from './fixture.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Replica } from './replica.ts';
import {
  type Entry,
  ETCD_KEY,
  isLock,
  isObject,
  type JsonObject,
  LOCK_ANNOTATION,
  textAt,
  titleOf,
  valueAt,
} from './state/entry.ts';

/** Restarts replicas whose processes are gone, and waits until the program is working again. */
export async function restart(
  fixture: Fixture,
  replicas: readonly Replica[],
  delayMs: number = RUNNER_LIMITS.restartMs,
): Promise<void> {
  const { activity, leadership, settings, timeline } = fixture;
  const sinceMs = timeline.now();
  const wasLeading = replicas.some(({ name }) => [undefined, name].includes(leadership.leader()));
  const leases = replicas.flatMap(({ name }) => leadership.electionsOf(name));
  await Promise.all(replicas.map((replica) => releaseLeases(fixture, replica)));
  const writesBefore = leadership.leaseWrites;
  await fixture.pause(delayMs);
  for (const replica of replicas) replica.start();
  await fixture.until(() => replicas.every(({ isConnected }) => isConnected), settings.stepTimeoutMs);
  if (leases.length > 0) await fixture.until(() => leadership.leaseWrites > writesBefore, settings.stepTimeoutMs);
  if (wasLeading && activity.watchedAtMs.size > 0)
    await fixture.until(() => [...activity.watchedAtMs.values()].some((atMs) => atMs > sinceMs), settings.recoveryMs);
}

/** Ends the leases of a dead process, which saves waiting for them to expire. If that fails, they do expire. */
async function releaseLeases({ observer, leadership, timeline }: Fixture, { name }: Replica): Promise<void> {
  await observer.catchUp();
  const held = leadership.electionsOf(name);
  const mayLead = [undefined, name].includes(leadership.leader());
  const options = { timeoutMs: RUNNER_LIMITS.storeCallMs };
  const calls = observer.snapshot().flatMap((entry): Promise<unknown>[] => {
    const { kind, key, lease, modRevision } = entry;
    if (kind === ETCD_KEY)
      return lease !== 0n && leadership.ownerOf(entry) === name
        ? [observer.kv.leaseRevoke({ ID: lease }, options)]
        : [];
    const isHeld = kind === 'Lease' ? held.includes(`${entry.namespace}/${entry.name}`) : mayLead && isLock(entry);
    if (!isHeld) return [];
    timeline.add({ kind: 'process', source: 'fault', text: `${titleOf(entry)} is released` });
    const requestPut = { ...EMPTY_PUT_REQUEST, key, value: Buffer.from(JSON.stringify(released(entry))) };
    const compare = {
      ...EMPTY_COMPARE,
      key,
      target: CompareTarget.MOD,
      targetUnion: { case: 'modRevision', modRevision },
    } as const;
    return [
      observer.kv.txn(
        { compare: [compare], success: [{ request: { case: 'requestPut', requestPut } }], failure: [] },
        options,
      ),
    ];
  });
  await Promise.allSettled(calls);
}

/** Returns a Lease or another lock as client-go releases it. */
function released({ kind, body }: Entry): JsonObject {
  const fields = (...path: string[]): JsonObject => [valueAt(body, ...path)].find(isObject) ?? {};
  if (kind === 'Lease') return { ...body, spec: { ...fields('spec'), holderIdentity: '', leaseDurationSeconds: 1 } };
  const record = textAt(body, 'metadata', 'annotations', LOCK_ANNOTATION).replace(/("holderIdentity":\s*")[^"]*/, '$1');
  const annotations = { ...fields('metadata', 'annotations'), [LOCK_ANNOTATION]: record };
  return { ...body, metadata: { ...fields('metadata'), annotations } };
}
