import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import { readKinds } from '../../kube-client/kinds.ts';
import { ownersOf } from '../forecast/model.ts';
import { isKind } from '../objects.ts';
import { accountOf, type Item, isTerminating, settle } from '../undelete/item.ts';
import { ClusterObjects, FORBIDDEN, objectOf } from './cluster-objects.ts';
import { REQUEST_LIMITS } from './limits.ts';
import type { Requests } from './requests.ts';

/**
 * Marks as failed each written item that is gone, that the garbage collector is going to delete, or whose claim does
 * not get its volume. `uids` has the new UIDs. Errors: as `Requests`.
 */
export async function readBack(
  requests: Requests,
  items: readonly Item[],
  uids: ReadonlyMap<string, string>,
): Promise<void> {
  const written = items.filter(({ outcome }) => outcome === 'restored');
  if (written.length === 0) return;
  // No built-in controller deletes a single object that depends on no other.
  const isAlone =
    items.length === 1 && written.every((item) => item.owners.length === 0 && !accountOf(item, item.object));
  const [kinds] = await Promise.all([
    readKinds(requests.api),
    sleep(nodeClock, isAlone ? 0 : REQUEST_LIMITS.readBackMs),
  ]);
  await awaitBindings(requests, written);
  const cluster = new ClusterObjects(requests, kinds, { isMetadataEnough: true });
  await forEachBounded(written, REQUEST_LIMITS.concurrency, async (item) => {
    const fault = await faultOf(cluster, item, uids.get(item.uid) ?? item.uid);
    if (fault !== undefined) settle(item, 'failed', fault);
  });
}

async function faultOf(cluster: ClusterObjects, item: Item, uid: string): Promise<string | undefined> {
  const { namespace, name, definition } = item;
  const found = await cluster.find({ apiVersion: item.object.apiVersion, kind: definition.kind, name }, namespace);
  if (found === FORBIDDEN) return 'it was written, but you may not read it back';
  const object = found?.uid === uid ? objectOf(found) : undefined;
  if (object === undefined || isTerminating(object))
    return 'it was written, and then deleted by a controller or another client';
  for (const reference of ownersOf(object)) {
    const owner = await cluster.find(reference, namespace);
    if (owner === FORBIDDEN || owner?.uid === reference.uid) return undefined;
  }
  return ownersOf(object).length > 0 ? 'its owners are gone, so the garbage collector deletes it' : undefined;
}

async function awaitBindings(requests: Requests, items: readonly Item[]): Promise<void> {
  const untilMs = nodeClock.nowMs() + REQUEST_LIMITS.bindMs;
  const claims = items.filter(
    (item) => isKind(item, 'PersistentVolumeClaim') && (item.object as PersistentVolumeClaim).spec.volumeName,
  );
  await forEachBounded(claims, REQUEST_LIMITS.concurrency, async (claim) => {
    for (;;) {
      const phase = ((await requests.current(claim)) as PersistentVolumeClaim | undefined)?.status.phase;
      if (phase === undefined || phase === 'Bound') return;
      if (nodeClock.nowMs() > untilMs)
        return settle(claim, 'failed', `it was written, but is ${phase} and not bound; kubectl describe shows why`);
      await sleep(nodeClock, REQUEST_LIMITS.pollMs);
    }
  });
}
