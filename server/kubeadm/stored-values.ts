import { pagesUnder } from '../../apiserver/store/pages.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';
import { CALL } from '../host/limits.ts';
import { ADOPT_LIMITS } from './limits.ts';

/** Returns a reader of the keys with a prefix, in small pages and as of one revision. Its errors: StoreError. */
export const valuesIn = (kv: KvClient): ((prefix: string) => AsyncGenerator<KeyValue>) =>
  async function* (prefix) {
    for await (const { values } of pagesUnder(kv, prefix, { limit: ADOPT_LIMITS.pageObjects }, CALL)) yield* values;
  };
