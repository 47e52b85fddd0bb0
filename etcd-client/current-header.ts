import { EMPTY_RANGE_REQUEST, EMPTY_RESPONSE_HEADER, type ResponseHeader } from '../proto/gen/etcd.ts';
import type { CallOptions, KvClient } from './kv-client.ts';

/**
 * Returns the header of a linearizable read, whose revision covers every acknowledged write. An empty transaction does
 * not serve: etcd treats it as serializable. Errors: StoreError.
 */
export async function currentHeader(kv: KvClient, options: CallOptions): Promise<ResponseHeader> {
  const { header } = await kv.range({ ...EMPTY_RANGE_REQUEST, key: '\0', countOnly: true }, options);
  return header ?? EMPTY_RESPONSE_HEADER;
}
