import { prefixEnd, utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
} from '../../../proto/gen/etcd.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { RECORDS } from '../state/records.ts';
import { type ClientCertificate, idOf, type Revocation } from '../state/revocations.ts';
import { put, unchangedSince } from '../state/store.ts';
import { REVOCATION_LIMITS } from './limits.ts';

const REVOCATIONS = RECORDS.revocations.key;
/** Followed by a peer URL. */
const REPORTS = RECORDS.revocationReports.key;
const CERTIFICATES = RECORDS.certificates.key;
const CALL = { timeoutMs: MASTER_LIMITS.callMs };
const PAGE = 1_000;

/** The revocations in the store. `revision` is 0 if there have been none. */
export interface StoredRevocations {
  readonly revocations: readonly Revocation[];
  readonly revision: number;
}

/** What a master's API server reports about itself. */
export interface Report {
  /** The revision of the revocations that it enforces. */
  readonly revision: number;
  /** The certificate with which the master's own commands call the API. */
  readonly admin: ClientCertificate;
}

/** Reads the revocations. Errors: StoreError. */
export async function readRevocations(kv: KvClient): Promise<StoredRevocations> {
  const [found] = (await kv.range({ ...EMPTY_RANGE_REQUEST, key: REVOCATIONS }, CALL)).kvs.map(decodeKeyValue);
  return {
    revocations: found === undefined ? [] : JSON.parse(utf8Text(found.value)),
    revision: found?.modRevision ?? 0,
  };
}

/** Returns the revision of the revocations in the member's own memory. Errors: StoreError. */
export async function peekRevision(kv: KvClient): Promise<number> {
  const { kvs } = await kv.range(
    { ...EMPTY_RANGE_REQUEST, key: REVOCATIONS, keysOnly: true, serializable: true },
    CALL,
  );
  return kvs.map(decodeKeyValue)[0]?.modRevision ?? 0;
}

/** Stores revocations unless they have changed since `revision`, and returns the new revision. Errors: StoreError. */
export async function writeRevocations(
  kv: KvClient,
  { revocations, revision }: StoredRevocations,
): Promise<number | undefined> {
  const request = {
    compare: [unchangedSince(REVOCATIONS, revision)],
    success: [put(REVOCATIONS, JSON.stringify(revocations))],
    failure: [],
  };
  const { succeeded, header } = await kv.txn(request, CALL);
  return succeeded ? header?.revision : undefined;
}

/** Errors: StoreError. */
export async function writeReport(kv: KvClient, peerUrl: string, report: Report): Promise<void> {
  await kv.put({ ...EMPTY_PUT_REQUEST, key: REPORTS + peerUrl, value: utf8Bytes(JSON.stringify(report)) }, CALL);
}

/** Returns the voting masters by name, each with its report. One of release 0.3.0 has none. Errors: StoreError. */
export async function readReports(
  kv: KvClient,
): Promise<readonly { readonly name: string; readonly report: Report | undefined }[]> {
  const reports = await readAll<Report>(kv, REPORTS);
  const { members } = await kv.memberList({ linearizable: true }, CALL);
  return members
    .filter(({ isLearner }) => !isLearner)
    .map(({ name, peerURLs }) => ({ name, report: peerURLs.map((url) => reports.get(REPORTS + url)).find(Boolean) }));
}

/** Returns the recorded certificates, including those that have just expired. Errors: StoreError. */
export const readCertificates = async (kv: KvClient): Promise<readonly ClientCertificate[]> => [
  ...(await readAll<ClientCertificate>(kv, CERTIFICATES)).values(),
];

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
  const record = (certificate: ClientCertificate): Promise<unknown> => {
    const key = CERTIFICATES + encodeURIComponent(idOf(certificate));
    return kv.txn(
      { compare: [unchangedSince(key, 0)], success: [put(key, JSON.stringify(certificate))], failure: [] },
      call,
    );
  };
  await Promise.all(fitting.map(record));
  return fitting.length === certificates.length;
}

/** Deletes the records of expired certificates. Errors: StoreError. */
export async function pruneCertificates(kv: KvClient, nowMs: number): Promise<void> {
  for (const [key, { expiresMs }] of await readAll<ClientCertificate>(kv, CERTIFICATES))
    if (expiresMs < nowMs) await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key }, CALL);
}

async function readAll<T>(kv: KvClient, prefix: string): Promise<ReadonlyMap<string, T>> {
  const found = new Map<string, T>();
  for (let key = prefix; ; ) {
    const { kvs, more } = await kv.range(
      { ...EMPTY_RANGE_REQUEST, key, rangeEnd: prefixEnd(prefix), limit: PAGE },
      CALL,
    );
    for (const row of kvs.map(decodeKeyValue)) {
      found.set(row.key, JSON.parse(utf8Text(row.value)));
      key = `${row.key}\0`;
    }
    if (!more) return found;
  }
}
