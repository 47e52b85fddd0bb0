import { X509Certificate } from 'node:crypto';
import { pemBlocks } from '../../../base/pem.ts';
import { createFailure, UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { FileReader } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import { ADMIN } from '../../../pki/store.ts';
import { pending, waitFor } from '../../host/wait.ts';
import {
  checkRollout,
  describeAwaited,
  type RolloutIo,
  readClusterWhen,
  storeTarget,
  withRolloutIo,
} from '../rollout/command.ts';
import { runAudited } from '../state/audit/queue.ts';
import { readCluster } from '../state/cluster.ts';
import type { MasterMachine } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import {
  type ClientCertificate,
  describeCertificate,
  idOf,
  indexRevocations,
  missingFrom,
  REVOCATIONS,
  type Revocation,
  readCertificates,
  serialOf,
} from '../state/revocations.ts';
import { readIntactCopy } from '../state/settings/copy.ts';
import { onStore } from '../state/store-client.ts';
import { awaitArchived } from './archived.ts';
import { readCertificateFile } from './certificate-file.ts';
import { REVOCATION_LIMITS as LIMITS } from './limits.ts';
import { recordCertificates } from './records.ts';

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
const UNCONFIRMED = 'the revocation is stored, but not confirmed';

/** Returns the certificates that have not expired, by user and age. Errors: UsageError, ExitError. */
export const listClients = (machine: MasterMachine): Promise<readonly ListedClient[]> =>
  onStore(machine, 'cannot list the client certificates', (kv) => readClients(kv, machine.clock.wallMs()));

async function readClients(kv: KvClient, nowMs: number): Promise<readonly ListedClient[]> {
  const covers = indexRevocations((await REVOCATIONS.read(kv)).value ?? []);
  const own = (await readCluster(kv)).masters.flatMap(({ name, revocation: report }) =>
    report ? [{ ...report.admin, master: name }] : [],
  );
  const all = new Map([...(await readCertificates(kv)), ...own].map((one) => [idOf(one), one]));
  return [...all.values()]
    .filter(({ expiresMs }) => expiresMs > nowMs)
    .map((one) => ({ ...one, isRevoked: covers(one) }))
    .sort((a, b) => a.user.localeCompare(b.user) || a.issuedMs - b.issuedMs);
}

/** Records a certificate that a command has issued. Errors: ExitError. */
export const recordIssued = (machine: MasterMachine, certificatePem: string): Promise<unknown> =>
  onStore(machine, 'the certificate is not listed until it is used', (kv) =>
    recordCertificates(kv, [describeCertificate(new X509Certificate(certificatePem))], { timeoutMs: LIMITS.recordMs }),
  );

/** Runs `keelson certs revoke`, and returns when all masters enforce it. Errors: UsageError, ExitError. */
export async function revoke(machine: MasterMachine, target: Target, print: (line: string) => void): Promise<void> {
  const { clock, files } = machine;
  const known = await onStore(machine, WHAT, (kv) => readClients(kv, clock.wallMs()));
  const context = { cas: readAuthorities(machine)['ca.crt'], known, files, nowMs: clock.wallMs() };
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
  const revision = await runAudited(machine, { verb: 'post', path: 'certificates/revoke', details }, () =>
    withRolloutIo(machine, { what: WHAT, print }, async (io) => {
      await assertMastersKeepAccess(io, revocations);
      await recordCertificates(
        io.kv,
        certificates.filter((one) => !context.known.some((other) => idOf(other) === idOf(one))),
      );
      return addRevocations(io, revocations);
    }),
  );
  for (const { serial, user } of certificates) print(`revoked ${serial} of ${JSON.stringify(user)}`);
  for (const { user, untilMs } of ofUsers)
    print(`revoked all certificates of ${JSON.stringify(user)} issued up to ${new Date(untilMs).toISOString()}`);
  for (const line of describeSpared(known, revocations)) print(line);
  await withRolloutIo(
    machine,
    { what: UNCONFIRMED, print: () => undefined, timeoutMs: LIMITS.confirmMs },
    untilEnforced,
  );
  print('All masters enforce this.');
  if (readIntactCopy(machine)?.settings?.values['backup-url'] === undefined) return;
  print(`checking the archive for ${LIMITS.archiveMs / 1000} s`);
  print(await awaitArchived(machine, revision));
}

/** Returns a warning for each user who is revoked until a time, but has newer certificates. */
export function describeSpared(known: readonly ListedClient[], revocations: readonly Revocation[]): readonly string[] {
  const covers = indexRevocations(revocations);
  const spared = new Set(known.filter((one) => !one.isRevoked && !covers(one)).map(({ user }) => user));
  return revocations
    .filter((one) => 'untilMs' in one && spared.has(one.user))
    .map(({ user }) => `warning: ${JSON.stringify(user)} keeps newer certificates; see keelson certs list --clients`);
}

interface Context {
  readonly files: FileReader;
  readonly nowMs: number;
  readonly known: readonly ClientCertificate[];
  /** The bundle of the cluster's CAs. */
  readonly cas: string;
}

function findOfUsers(
  { users, untilMs, allowsUnlisted }: Extract<Target, { users: unknown }>,
  { known, cas, nowMs }: Context,
) {
  const unlisted = users.find((name) => !known.some(({ user }) => user === name));
  if (unlisted !== undefined && !allowsUnlisted)
    throw new UsageError(
      `keelson certs list --clients has no certificate of ${JSON.stringify(unlisted)}; correct the name, or add --unlisted. Nothing was revoked`,
    );
  // A certificate that is not backdated appears to be issued in the future, although it exists.
  const certificates = known.filter(
    ({ user, issuedMs }) => users.includes(user) && (issuedMs <= untilMs || issuedMs > nowMs),
  );
  // These also cover certificates that the cluster has never seen. None outlives its CA.
  const expiresMs = Math.max(...pemBlocks(cas).map(({ pem }) => Date.parse(new X509Certificate(pem).validTo)));
  return { certificates, ofUsers: users.map((user) => ({ user, untilMs, expiresMs })) };
}

function findCertificate(text: string, { known, cas, files }: Context): ClientCertificate {
  if (files.exists(text)) return readCertificateFile(text, cas, files);
  const [found, other] = known.filter(({ serial }) => serial === serialOf(text));
  if (found !== undefined && other === undefined) return found;
  const why =
    found === undefined
      ? 'is neither a file nor the serial number of a known certificate'
      : 'is the serial number of several certificates';
  throw new UsageError(`"${text}" ${why}; name its kubeconfig or PEM file, or use --user`);
}

async function assertMastersKeepAccess({ kv, clock }: RolloutIo, revocations: readonly Revocation[]): Promise<void> {
  const covers = indexRevocations(revocations);
  const isOfAdmin = revocations.some(({ user }) => user === ADMIN.commonName);
  // A certificate that has just been rotated stays in its master's report for a moment.
  if (isOfAdmin) await sleep(clock, LIMITS.reportMs);
  const reports = (await readCluster(kv)).masters.map(({ name, revocation: report }) => ({ name, report }));
  const names = reports.filter(({ report }) => report !== undefined && covers(report.admin)).map(({ name }) => name);
  const unreported = reports.find(({ report }) => report === undefined);
  if (isOfAdmin && unreported !== undefined)
    throw createFailure(`${unreported.name} has not reported its own certificate; start it. Nothing was revoked`);
  if (names.length > 0)
    throw createFailure(
      `this could lock out the commands of ${names.join(', ')}. Run keelson certs rotate there. Then name the old certificate, or a time before that with --before. Nothing was revoked`,
    );
}

function addRevocations(io: RolloutIo, added: readonly Revocation[]): Promise<number> {
  const { kv, clock } = io;
  return waitFor({ clock, timeoutMs: MASTER_LIMITS.reachMs, pauseMs: 0 }, async () => {
    const state = await checkRollout(io, 'revocation');
    const kept = missingFrom([], (await REVOCATIONS.read(kv)).value ?? [], clock.wallMs());
    const revocations = [...kept, ...missingFrom(kept, added, clock.wallMs())];
    if (Buffer.byteLength(JSON.stringify(revocations)) > LIMITS.revocationBytes)
      throw createFailure(`there are ${kept.length} revocations, and no space for more; run keelson certs rotate --ca`);
    const revision = await storeTarget(kv, state, { kind: 'revocation', writes: [REVOCATIONS.put(revocations)] });
    return revision ?? pending('other commands keep changing the revocations. Nothing was revoked');
  });
}

async function untilEnforced(io: RolloutIo): Promise<void> {
  // A certificate that is issued after this pause has a later second than the revocation.
  await sleep(io.clock, 1_000);
  // Later revocations must not prolong the wait.
  const { records } = await readCluster(io.kv);
  await readClusterWhen(io, {
    findAwaited: (state) => describeAwaited({ ...state, records }, 'revocation'),
    explain: (awaited) =>
      `${UNCONFIRMED}: ${awaited}. A master that is down enforces it when it returns. Stop one that is cut off`,
  });
}
