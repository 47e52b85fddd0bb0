import { prefixEnd, utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST, type KeyValue } from '../../../proto/gen/etcd.ts';
import type { MasterRecord } from './directory.ts';
import { MASTER_LIMITS } from './limits.ts';
import { RECORDS } from './records.ts';

/** Followed by a peer URL. The keys have no lease, so that the API server of a dead master stays known. */
const PREFIX = RECORDS.apiServers.key;

/** The URL and the key prefix of a master's API server. */
export interface Registration {
  readonly apiUrl: string;
  readonly storePrefix: string;
  /** Where a restored cluster looks for this master. Release 0.3.0 omits it. */
  readonly clientUrl?: string;
}

/** Returns the registration that a master's directory implies. */
export const registrationOf = ({ apiUrl, clientUrl, shared }: MasterRecord): Registration => ({
  apiUrl,
  clientUrl,
  storePrefix: (shared['etcd-prefix'] ?? '/registry').replace(/\/+$/, ''),
});

/** Records a master's API server, unless the store has it already. Errors: StoreError. */
export async function registerApiServer(kv: KvClient, record: MasterRecord): Promise<void> {
  const call = { timeoutMs: MASTER_LIMITS.callMs };
  const text = JSON.stringify(registrationOf(record));
  if (JSON.stringify((await readRegistrations(kv, call)).get(record.peerUrl)) === text) return;
  await kv.put({ ...EMPTY_PUT_REQUEST, key: PREFIX + record.peerUrl, value: utf8Bytes(text) }, call);
}

/** Returns the registrations by peer URL, including those of removed masters. Needs no quorum. Errors: StoreError. */
export async function readRegistrations(kv: KvClient, call: CallOptions): Promise<ReadonlyMap<string, Registration>> {
  const { kvs } = await kv.range(
    { ...EMPTY_RANGE_REQUEST, key: PREFIX, rangeEnd: prefixEnd(PREFIX), serializable: true },
    call,
  );
  return parseRegistrations(kvs.map(decodeKeyValue));
}

/** Returns the registrations among some keys, by peer URL. */
export function parseRegistrations(rows: readonly KeyValue[]): ReadonlyMap<string, Registration> {
  const found = new Map<string, Registration>();
  for (const { key, value } of rows.filter((row) => row.key.startsWith(PREFIX))) {
    try {
      const registration = JSON.parse(utf8Text(value)) as Registration;
      if (URL.canParse(registration.apiUrl)) found.set(key.slice(PREFIX.length), registration);
    } catch {
      // Its master overwrites a damaged value.
    }
  }
  return found;
}
