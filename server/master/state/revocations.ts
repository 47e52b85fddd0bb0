import type { X509Certificate } from 'node:crypto';
import type { CertificateFields } from '../../../apiserver/http/client-certificate.ts';
import { utf8Text } from '../../../base/bytes.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { BACKDATE_MS } from '../../../pki/certificate.ts';
import { parseChecked } from './checked-files.ts';
import { RECORDS } from './records.ts';
import { readPages, StoreRecord } from './store.ts';

/** A client certificate. */
export interface ClientCertificate {
  /** In lower-case hexadecimal, without leading zeros. */
  readonly serial: string;
  readonly user: string;
  readonly groups: readonly string[];
  /** Keelson and Kubernetes start a certificate's validity five minutes before this. */
  readonly issuedMs: number;
  readonly expiresMs: number;
}

/** Covers one certificate of a user, or all that were issued until a time. */
export type Revocation = { readonly user: string; readonly expiresMs: number } & (
  | { readonly serial: string }
  | { readonly untilMs: number }
);

/** A revocation outlasts its certificate by this much, in case of a wrong clock. */
const MARGIN_MS = 86_400_000;
const PAGE = 1_000;

/** A master's copy of the revocations, in `pki/`. It exists once there has been one. */
export const REVOKED_FILE = 'revoked.json';

/** Returns the revocations in that file. A damaged one has none, and is written again from the store. */
export const parseRevokedFile = (text: string | undefined): readonly Revocation[] =>
  parseChecked<{ revocations: Revocation[] }>(text)?.revocations ?? [];

/** Returns the canonical form of a serial number, also as OpenSSL prints it. */
export const serialOf = (text: string): string =>
  text
    .toLowerCase()
    .replace(/^serial=|:/g, '')
    .replace(/^0+(?=.)/, '');

/** Returns the facts of a certificate. As in authentication, the last common name is the user. */
export function describeCertificate(certificate: X509Certificate): ClientCertificate {
  return describeFields(certificate.toLegacyObject());
}

/** Describes a client certificate that a handshake has parsed. */
export function describeFields(certificate: CertificateFields): ClientCertificate {
  const subject = (certificate.subject ?? {}) as Readonly<Record<string, string | string[] | undefined>>;
  return {
    serial: serialOf(certificate.serialNumber),
    user: [subject['CN'] ?? []].flat().at(-1) ?? '',
    groups: [subject['O'] ?? []].flat(),
    issuedMs: Date.parse(certificate.valid_from) + BACKDATE_MS,
    expiresMs: Date.parse(certificate.valid_to),
  };
}

/** Returns a function that reports whether one of the revocations covers a certificate. */
export function indexRevocations(revocations: readonly Revocation[]): (certificate: ClientCertificate) => boolean {
  const single = new Set(revocations.flatMap((one) => ('serial' in one ? [idOf(one)] : [])));
  const untilMs = new Map<string, number>();
  for (const one of revocations)
    if ('untilMs' in one) untilMs.set(one.user, Math.max(one.untilMs, untilMs.get(one.user) ?? 0));
  return (certificate) =>
    single.has(idOf(certificate)) ||
    certificate.issuedMs <= (untilMs.get(certificate.user) ?? Number.NEGATIVE_INFINITY);
}

/** Identifies a certificate. */
export const idOf = ({ serial, user }: Pick<ClientCertificate, 'serial' | 'user'>): string => `${serial}/${user}`;

/** Returns those of `others` that `own` lacks and that have not expired. */
export function missingFrom(own: readonly Revocation[], others: readonly Revocation[], nowMs: number): Revocation[] {
  const keyOf = (one: Revocation): string => ('serial' in one ? idOf(one) : `@${one.untilMs}/${one.user}`);
  const known = new Set(own.map(keyOf));
  return others.filter((one) => !known.has(keyOf(one)) && one.expiresMs + MARGIN_MS > nowMs);
}

/** What a master's API server reports about itself. */
export interface RevocationReport {
  /** The revision of the revocations that it enforces. */
  readonly revision: number;
  /** The certificate with which the master's own commands call the API. */
  readonly admin: ClientCertificate;
}

export const REVOCATIONS = new StoreRecord<readonly Revocation[]>('revocations');
/** Each master's report, by peer URL. */
export const REVOCATION_REPORTS = new StoreRecord<RevocationReport>('revocationReports');

/** Returns the recorded certificates, including those that have just expired. Errors: StoreError. */
export async function readCertificates(kv: KvClient): Promise<readonly ClientCertificate[]> {
  const found: ClientCertificate[] = [];
  for await (const page of readPages(kv, RECORDS.certificates.key, { limit: PAGE }))
    found.push(...page.map(({ value }) => JSON.parse(utf8Text(value))));
  return found;
}
