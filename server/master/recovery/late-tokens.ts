/** Deletes the Secrets of tokens that an archive shows as deleted, if it is read only after its recovery. */

import type { Secret } from '../../../apiserver/api/core/secret.ts';
import type { Archive } from '../../../backup/archive.ts';
import { readNewestValues } from '../../../backup/read/newest-values.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { isToken } from '../../../history/recovery/differences.ts';
import { StoredPoint } from '../../../history/recovery/stored-point.ts';
import type { Host } from '../../host/host.ts';
import type { ClusterSettings } from '../state/settings/values.ts';
import { commit, deletionOf, unchangedSince } from '../state/store.ts';
import { storedStateOf } from './consequences.ts';
import { viewOf } from './point.ts';

interface Search {
  readonly host: Host;
  readonly settings: ClusterSettings;
  /** The restored point, and the timelines that have continued from it. */
  readonly revision: number;
  readonly timelineIds: readonly string[];
}

/** Returns the keys that it has deleted. Errors: ArchiveError; StoreError. */
export async function deleteLateTokens(kv: KvClient, archive: Archive, search: Search): Promise<readonly string[]> {
  const tokens = await findRestoredTokens(kv, search);
  const timelines = tokens.size === 0 ? [] : await archive.timelines();
  const deleted: string[] = [];
  for (const timeline of timelines.filter(({ id }) => search.timelineIds.includes(id))) {
    const listing = await archive.list(timeline, (all) => all.at(-1));
    const later = await readNewestValues(archive, listing, { prefixes: [...tokens.keys()], after: search.revision });
    for (const [key, revision] of tokens) {
      if (!later.deleted.has(key) && (later.values.has(key) || !later.isComplete)) continue;
      if (await commit(kv, [deletionOf(key)], { when: [unchangedSince(key, revision)] })) deleted.push(key);
    }
  }
  return deleted;
}

/** Returns the revisions of the tokens that have not been written since the point, by key. */
async function findRestoredTokens(kv: KvClient, search: Search): Promise<ReadonlyMap<string, number>> {
  const { objects, past } = new StoredPoint(storedStateOf(await viewOf(kv), search));
  const tokens = new Map<string, number>();
  for (const definition of objects.builtIns().filter(({ kind }) => kind === 'Secret'))
    for await (const [{ key }, value] of objects.list(definition, '', past.now)) {
      const secret = value.revision <= search.revision && (await objects.shown(definition, value));
      if (typeof secret === 'object' && isToken(secret as Secret)) tokens.set(key, value.revision);
    }
  return tokens;
}
