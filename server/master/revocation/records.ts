import { prefixEnd } from '../../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import { EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { RECORDS } from '../state/records.ts';
import { type ClientCertificate, idOf, readCertificates } from '../state/revocations.ts';
import { commit, deletionOf, put, unchangedSince } from '../state/store.ts';
import { REVOCATION_LIMITS } from './limits.ts';

const CERTIFICATES = RECORDS.certificates.key;

/** Records certificates that are not known yet, and reports whether there was space for all. Errors: StoreError. */
export async function recordCertificates(
  kv: KvClient,
  certificates: readonly ClientCertificate[],
  call: CallOptions = CALL,
): Promise<boolean> {
  const all = { ...EMPTY_RANGE_REQUEST, key: CERTIFICATES, rangeEnd: prefixEnd(CERTIFICATES), countOnly: true };
  const space = Math.max(0, REVOCATION_LIMITS.certificates - Number((await kv.range(all, call)).count));
  const fitting = certificates
    .filter((one) => JSON.stringify(one).length <= REVOCATION_LIMITS.certificateBytes)
    .slice(0, space);
  const record = (one: ClientCertificate) =>
    commit(kv, [put(keyOf(one), JSON.stringify(one))], { ...call, when: [unchangedSince(keyOf(one), 0)] });
  await Promise.all(fitting.map(record));
  return fitting.length === certificates.length;
}

/** Deletes the records of expired certificates. Errors: StoreError. */
export async function pruneCertificates(kv: KvClient, nowMs: number): Promise<void> {
  for (const one of await readCertificates(kv)) if (one.expiresMs < nowMs) await commit(kv, [deletionOf(keyOf(one))]);
}

const keyOf = (certificate: ClientCertificate): string => CERTIFICATES + encodeURIComponent(idOf(certificate));
