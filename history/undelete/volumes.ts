/** A volume's object goes back in time, but its disk does not. */

import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { diskOf } from '../forecast/disks.ts';
import { type Known, Model } from '../forecast/model.ts';
import { isReclaimed } from '../forecast/volumes.ts';
import { harmText } from '../harms.ts';
import { isKind } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { type Item, settle } from './item.ts';

type Volume = Omit<Known<PersistentVolume>, 'isRestored'>;

/**
 * Keeps the policy Retain that a volume got after the restored point, and skips a volume, with its claim, whose disk
 * has another volume now. Errors: ApiError.
 */
export async function protectDisks(query: PastQuery, items: readonly Item[]): Promise<void> {
  const created = items.filter(({ todo }) => todo === 'create');
  const volumes = created.filter((item): item is Item & Volume => isKind(item, 'PersistentVolume'));
  if (volumes.length === 0) return;
  const byUid = new Map(created.map((item) => [item.uid, item]));
  const present: readonly Volume[] = await new Model(query).all<PersistentVolume>('PersistentVolume', '');
  const byDisk = new Map(groupBy(present, ({ object }) => diskOf(object)));
  // Of two deleted volumes of one disk, the later one returns.
  for (const volume of volumes.toSorted((a, b) => b.revision - a.revision)) {
    const { spec } = volume.object;
    if (isReclaimed(volume.object) && (await wasRetained(query, volume))) {
      spec.persistentVolumeReclaimPolicy = 'Retain';
      volume.notes.push('it returns with the reclaim policy Retain, because its disk may have been saved');
    }
    const disk = diskOf(volume.object);
    if (disk === undefined) continue;
    const others = byDisk.get(disk) ?? [];
    const rival = await findRival(query, volume, others);
    if (others.length === 0) byDisk.set(disk, [volume]);
    if (rival === undefined) continue;
    const title = (await query.access.allows('get', rival)) ? `the volume "${rival.name}"` : 'another volume';
    for (const item of [volume, byUid.get(spec.claimRef?.uid ?? '') ?? []].flat()) {
      item.notes.length = 0;
      item.verdict = { harms: ['data-loss'] };
      settle(item, 'skipped', `${title} has its disk now, so ${harmText('data-loss')}`);
    }
  }
}

/** The policy may have changed even during the deletion. If the history lacks the last state, it counts as retained. */
async function wasRetained({ past, objects }: PastQuery, { key, definition, uid }: Item): Promise<boolean> {
  for await (const { value } of past.states(key)) {
    if (value === undefined) continue;
    const last = await objects.shown(definition, value);
    if (typeof last === 'string' || !isReclaimed(last as PersistentVolume)) return true;
    if (last.metadata?.uid === uid) return false;
  }
  return true;
}

/** Volumes that existed side by side, or that are made for sharing, have one disk on purpose. */
async function findRival(
  { past, objects }: PastQuery,
  volume: Item & Volume,
  others: readonly Volume[],
): Promise<Volume | undefined> {
  for (const other of others) {
    if (isShareable(volume) && isShareable(other)) continue;
    const then = await objects.at(await past.locate({ revision: volume.revision }), other);
    return then?.metadata?.uid === other.object.metadata.uid ? undefined : other;
  }
  return undefined;
}

const isShareable = ({ object }: Volume): boolean =>
  !isReclaimed(object) && (object.spec.accessModes ?? []).some((mode) => mode.endsWith('Many'));
