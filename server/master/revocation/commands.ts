import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { pemBlocks } from '../../../base/pem.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { ADMIN } from '../../../pki/store.ts';
import { createFailure } from '../../membership/steps.ts';
import { runAudited } from '../state/audit/queue.ts';
import { pathsOf, requireRecord } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import {
  type ClientCertificate,
  describeCertificate,
  idOf,
  indexRevocations,
  missingFrom,
  type Revocation,
  serialOf,
} from '../state/revocations.ts';
import { readIntactCopy } from '../state/settings/copy.ts';
import { onStore } from '../state/store-client.ts';
import { readCertificateFile } from './certificate-file.ts';
import { REVOCATION_LIMITS as LIMITS } from './limits.ts';
import { readCertificates, readReports, readRevocations, recordCertificates, writeRevocations } from './records.ts';

/** A certificate as `keelson certs list --clients` shows it. */
export interface ListedClient extends ClientCertificate {
  readonly isRevoked: boolean;
  /** The master whose commands use it. */
  readonly master?: string | undefined;
}

/** One certificate by its serial number or file, or those that users were issued until a time. */
export type Target =
  | { readonly certificate: string }
  | { readonly users: readonly string[]; readonly untilMs: number; readonly allowsUnlisted: boolean };

const WHAT = 'cannot revoke';

/** Returns the certificates that have not expired, by user and age. Errors: UsageError, ExitError. */
export const listClients = (root: string): Promise<readonly ListedClient[]> =>
  onStore(root, 'cannot list the client certificates', readClients);

async function readClients(kv: KvClient): Promise<readonly ListedClient[]> {
  const covers = indexRevocations((await readRevocations(kv)).revocations);
  const own = (await readReports(kv)).flatMap(({ name, report }) =>
    report ? [{ ...report.admin, master: name }] : [],
  );
  const all = new Map([...(await readCertificates(kv)), ...own].map((one) => [idOf(one), one]));
  return [...all.values()]
    .filter(({ expiresMs }) => expiresMs > Date.now())
    .map((one) => ({ ...one, isRevoked: covers(one) }))
    .sort((a, b) => a.user.localeCompare(b.user) || a.issuedMs - b.issuedMs);
}

/** Records a certificate that a command has issued. Errors: ExitError. */
export const recordIssued = (root: string, certificatePem: string): Promise<unknown> =>
  onStore(root, 'the certificate is not listed until it is used', (kv) =>
    recordCertificates(kv, [describeCertificate(new X509Certificate(certificatePem))], { timeoutMs: LIMITS.recordMs }),
  );

/** Runs `keelson certs revoke`, and returns when all masters enforce it. Errors: UsageError, ExitError. */
export async function revoke(root: string, target: Target, say: (line: string) => void): Promise<void> {
  const paths = pathsOf(root);
  requireRecord(paths);
  const context = { cas: readAuthorities(paths)['ca.crt'], known: await onStore(root, WHAT, readClients) };
  const { certificates, ofUsers } =
    'users' in target
      ? findOfUsers(target, context)
      : { certificates: [findCertificate(target.certificate, context)], ofUsers: [] };
  const revocations = [...certificates.map(({ serial, user, expiresMs }) => ({ serial, user, expiresMs })), ...ofUsers];
  const details = {
    user: [...new Set(revocations.map(({ user }) => user))].join(),
    ...('users' in target
      ? { until: new Date(target.untilMs).toISOString() }
      : { serial: certificates[0]?.serial ?? '' }),
  };
  const revision = await runAudited(root, { verb: 'post', path: 'certificates/revoke', details }, () =>
    onStore(root, WHAT, async (kv) => {
      await assertMastersKeepAccess(kv, revocations);
      await recordCertificates(
        kv,
        certificates.filter((one) => !context.known.some((other) => idOf(other) === idOf(one))),
      );
      return addRevocations(kv, revocations);
    }),
  );
  for (const { serial, user } of certificates) say(`revoked ${serial} of ${JSON.stringify(user)}`);
  for (const { user, untilMs } of ofUsers)
    say(`revoked all certificates that ${JSON.stringify(user)} was issued until ${new Date(untilMs).toISOString()}`);
  await onStore(root, 'the revocation is stored, but not confirmed', (kv) => untilEnforced(kv, revision));
  say('All masters enforce this.');
  if (readIntactCopy(paths)?.settings?.values['backup-url'] === undefined) return;
  // In an incident, the next step may be to stop the masters and restore an earlier time.
  say('waiting for the next upload to the archive');
  await pause(LIMITS.archiveMs);
}

interface Context {
  readonly known: readonly ClientCertificate[];
  /** The bundle of the cluster's CAs. */
  readonly cas: string;
}

function findOfUsers({ users, untilMs, allowsUnlisted }: Extract<Target, { users: unknown }>, { known, cas }: Context) {
  const unlisted = users.find((name) => !known.some(({ user }) => user === name));
  if (unlisted !== undefined && !allowsUnlisted)
    throw new UsageError(
      `keelson certs list --clients has no certificate of ${JSON.stringify(unlisted)}; correct the name, or add --unlisted. Nothing was revoked`,
    );
  // A certificate that is not backdated appears to be issued in the future, although it exists.
  const certificates = known.filter(
    ({ user, issuedMs }) => users.includes(user) && (issuedMs <= untilMs || issuedMs > Date.now()),
  );
  // These also cover certificates that the cluster has never seen. None outlives its CA.
  const expiresMs = Math.max(...pemBlocks(cas).map(({ pem }) => Date.parse(new X509Certificate(pem).validTo)));
  return { certificates, ofUsers: users.map((user) => ({ user, untilMs, expiresMs })) };
}

function findCertificate(text: string, { known, cas }: Context): ClientCertificate {
  if (existsSync(text)) return readCertificateFile(text, cas);
  const [found, other] = known.filter(({ serial }) => serial === serialOf(text));
  if (found !== undefined && other === undefined) return found;
  const why =
    found === undefined
      ? 'is neither a file nor the serial number of a known certificate'
      : 'is the serial number of several certificates';
  throw new UsageError(`"${text}" ${why}; name its kubeconfig or PEM file, or use --user`);
}

async function assertMastersKeepAccess(kv: KvClient, revocations: readonly Revocation[]): Promise<void> {
  const covers = indexRevocations(revocations);
  const isOfAdmin = revocations.some(({ user }) => user === ADMIN.commonName);
  // A certificate that has just been rotated stays in its master's report for a moment.
  if (isOfAdmin) await pause(LIMITS.reportMs);
  const reports = await readReports(kv);
  const names = reports.filter(({ report }) => report !== undefined && covers(report.admin)).map(({ name }) => name);
  const silent = reports.find(({ report }) => report === undefined);
  if (isOfAdmin && silent !== undefined)
    throw createFailure(
      `${silent.name} has not reported its own certificate; start or upgrade it. Nothing was revoked`,
    );
  if (names.length > 0)
    throw createFailure(
      `this could lock out the commands of ${names.join(', ')}. Run keelson certs rotate there. Then name the old certificate, or a time before that with --before. Nothing was revoked`,
    );
}

/** Returns the revision that has them. */
async function addRevocations(kv: KvClient, added: readonly Revocation[]): Promise<number> {
  for (;;) {
    const { revocations: stored, revision } = await readRevocations(kv);
    const kept = missingFrom([], stored, Date.now());
    const revocations = [...kept, ...missingFrom(kept, added, Date.now())];
    if (Buffer.byteLength(JSON.stringify(revocations)) > LIMITS.revocationBytes)
      throw createFailure(`there are ${kept.length} revocations, and no space for more; run keelson certs rotate --ca`);
    const written = await writeRevocations(kv, { revocations, revision });
    if (written !== undefined) return written;
  }
}

async function untilEnforced(kv: KvClient, revision: number): Promise<void> {
  for (const endMs = Date.now() + LIMITS.confirmMs; ; ) {
    // A certificate that is issued after this pause has a later second than the revocation.
    await pause(1_000);
    const behind = (await readReports(kv)).filter(({ report }) => (report?.revision ?? 0) < revision);
    if (behind.length === 0) return;
    if (Date.now() > endMs)
      throw createFailure(
        `the revocation is stored, but not confirmed by ${behind.map(({ name }) => name).join(', ')}. A master that is down enforces it when it returns. Stop one that is cut off, and upgrade one of release 0.3.0`,
      );
  }
}
