import { shell } from '../../../base/shell-word.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import { fetchRecords } from '../state/store.ts';
import { NEVER_MS, TOKENS } from '../state/token.ts';
import { type Problem, problemOf } from './problems.ts';

/** Returns the IDs of the masters' tokens that never expire, although nobody has asked for that. Errors: StoreError. */
export async function findUnlimitedTokens(kv: KvClient, call: CallOptions): Promise<readonly string[]> {
  const tokens = [...TOKENS.allIn(await fetchRecords(kv, [TOKENS], call)).values()];
  return tokens.filter(({ expiresMs, isLasting }) => expiresMs >= NEVER_MS && !isLasting).map(({ id }) => id);
}

/** Yields a problem for each of them. */
export function* diagnoseTokens(ids: readonly string[] = []): Iterable<Problem> {
  for (const id of ids)
    yield problemOf(
      'token-unlimited',
      `the pre-shared token ${id} gives full control, and never expires`,
      `run ${shell`keelson token delete ${id}`}; if reinstalled masters must join with it, instead restart a master with --token-never-expires`,
    );
}
