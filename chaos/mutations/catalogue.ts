import { ARCHIVE_MUTATIONS } from './archive.ts';
import { CACHE_MUTATIONS } from './cache.ts';
import { CONSENSUS_MUTATIONS } from './consensus.ts';
import { CONTROLLER_MUTATIONS } from './controllers.ts';
import { DECLARED_MUTATIONS } from './declared.ts';
import { DURABILITY_MUTATIONS } from './durability.ts';
import { GENERATION_MUTATIONS } from './generations.ts';
import { KEY_MUTATIONS } from './keys.ts';
import { LEASE_MUTATIONS } from './leases.ts';
import { MASTER_MUTATIONS } from './masters.ts';
import type { Mutation } from './mutation.ts';
import { PROGRESS_MUTATIONS } from './progress.ts';
import { RECOVERY_MUTATIONS } from './recovery.ts';
import { STORE_MUTATIONS } from './store.ts';
import { TAKEOVER_MUTATIONS } from './takeover.ts';
import { VALID_WRITE_MUTATIONS } from './valid-writes.ts';
import { WATCH_MUTATIONS } from './watch.ts';

/** All known bugs that are planted again, one at a time. */
export const MUTATIONS: readonly Mutation[] = [
  ...CONSENSUS_MUTATIONS,
  ...DURABILITY_MUTATIONS,
  ...STORE_MUTATIONS,
  ...CACHE_MUTATIONS,
  ...WATCH_MUTATIONS,
  ...LEASE_MUTATIONS,
  ...ARCHIVE_MUTATIONS,
  ...MASTER_MUTATIONS,
  ...RECOVERY_MUTATIONS,
  ...KEY_MUTATIONS,
  ...CONTROLLER_MUTATIONS,
  ...VALID_WRITE_MUTATIONS,
  ...PROGRESS_MUTATIONS,
  ...TAKEOVER_MUTATIONS,
  ...GENERATION_MUTATIONS,
  ...DECLARED_MUTATIONS,
];

/** Returns the mutations of which the name contains one of `names`; all when there are none. */
export function chosen(names: readonly string[]): readonly Mutation[] {
  return MUTATIONS.filter(({ name }) => names.length === 0 || names.some((part) => name.includes(part)));
}
