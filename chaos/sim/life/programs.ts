/** Calls what each command calls once it has parsed its flags. */

import type { Release } from '../../../apiserver/scheme/releases.ts';
import { type Archive, collect } from '../../../backup/archive.ts';
import { requiredArchive } from '../../../config/backup-command-options.ts';
import type { Settings } from '../../../config/settings.ts';
import { restoreSettings } from '../../../config/snapshot-options.ts';
import { createFailure } from '../../../config/usage-error.ts';
import { withArchive } from '../../../history/archive/open.ts';
import { kubeconfig } from '../../../kube-client/kubeconfig-writer.ts';
import { issueClient } from '../../../pki/certificate.ts';
import { pruneReport, removeReport } from '../../../server/backup/deletions.ts';
import { verifyReport } from '../../../server/backup/reports.ts';
import { restoreReport } from '../../../server/backup/restore.ts';
import { consentOn } from '../../../server/host/consent.ts';
import { requestBase } from '../../../server/master/backup/bases.ts';
import { forgetArchives } from '../../../server/master/backup/forget.ts';
import { reissueLeaves } from '../../../server/master/keys/renewal.ts';
import { rotateAuthorities } from '../../../server/master/keys/rotate.ts';
import { rebuildMaster, removeMaster } from '../../../server/master/membership/commands.ts';
import { createFor, deleteFor } from '../../../server/master/membership/token-commands.ts';
import { describePlan, type Outcome } from '../../../server/master/recovery/describe.ts';
import { resumeControllers } from '../../../server/master/recovery/pause.ts';
import { planForArchive } from '../../../server/master/recovery/prepare.ts';
import { recoverMaster } from '../../../server/master/recovery/recover.ts';
import { restoreMasterSnapshot } from '../../../server/master/recovery/restore-snapshot.ts';
import { resumeMaster } from '../../../server/master/recovery/resume.ts';
import { recordIssued, revoke } from '../../../server/master/revocation/commands.ts';
import { archiveIn } from '../../../server/master/settings/archive.ts';
import { requireClusterName, rotateSecrets, setSettings } from '../../../server/master/settings/commands.ts';
import { giveUp } from '../../../server/master/settings/encryption/give-up.ts';
import { upgrade } from '../../../server/master/settings/upgrade/command.ts';
import { adminAccess } from '../../../server/master/state/admin-api.ts';
import { type MasterMachine, requireRecord, storeAccess } from '../../../server/master/state/directory.ts';
import { masterLeaves } from '../../../server/master/state/keys/credentials.ts';
import { assertCanSign, readPair } from '../../../server/master/state/keys/leaves.ts';
import { MASTER_LIMITS } from '../../../server/master/state/limits.ts';
import { readCopy } from '../../../server/master/state/settings/copy.ts';
import { onStore } from '../../../server/master/state/store-client.ts';
import { findProblems } from '../../../server/master/status/diagnose.ts';
import { observeCluster } from '../../../server/master/status/gather.ts';
import type { DrawnCommand } from '../../life/commands.ts';

interface Invoked {
  readonly machine: MasterMachine;
  /** The first argument. */
  readonly first: string;
  /** Returns the value of a flag, which is empty for a switch. */
  flag(name: string): string | undefined;
  print(line: string): void;
  /** The flags of the master. */
  readonly settings: Settings;
}

const TIMEOUT_MS = 45_000;
const FOR_REAL = { isDryRun: false };

export const PROGRAMS: Readonly<Record<Exclude<DrawnCommand, 'server'>, (invoked: Invoked) => Promise<unknown>>> = {
  status: async ({ machine, print }) => {
    const master = requireRecord(machine);
    const access = { connection: storeAccess(machine, master), apiAccess: adminAccess(machine) };
    const cluster = await observeCluster({ host: machine, master, ...access, timeoutMs: 3000 });
    print(JSON.stringify({ ...cluster, problems: findProblems(cluster, machine.clock.wallMs()) }));
  },
  kubeconfig: async ({ machine, flag, print }) => {
    const ca = await readPair(`${machine.pki}/ca`, machine.disk);
    assertCanSign(`${machine.pki}/ca`, ca);
    const client = issueClient(
      ca,
      { commonName: flag('user') ?? '', organizations: [flag('group') ?? ''] },
      machine.clock.wallMs(),
    );
    await recordIssued(machine, client.certificatePem).catch(() => undefined);
    print(kubeconfig('', ca.certificatePem, client));
  },
  upgrade: async ({ machine, flag, print }) => {
    const { outcome, findings } = await upgrade(machine, { ...FOR_REAL, to: flag('to') as Release, print });
    if (outcome === 'blocked' || outcome === 'returned')
      throw createFailure(findings.map(({ message }) => message).join('; '));
  },
  'token create': async ({ machine, print }) =>
    print((await createFor(machine, { ttlMs: MASTER_LIMITS.tokenTtlMs, isForNode: false, server: undefined })).command),
  'token delete': ({ machine, first }) => deleteFor(machine, first),
  'cluster remove': ({ machine, first, print }) => removeMaster(machine, { ...FOR_REAL, which: first, print }),
  'cluster rebuild': ({ machine, print }) => rebuildMaster(machine, { print }),
  'cluster recover': async ({ machine, flag, print }) =>
    linesOf(await recoverMaster(machine, { ...FOR_REAL, allowsDataLoss: allowsDataLoss(flag) })).forEach(print),
  'cluster resume': async ({ machine, flag, print }) =>
    linesOf(await resumeMaster(machine, { ...FOR_REAL, allowsDataLoss: allowsDataLoss(flag) })).forEach(print),
  'config set': configure,
  'config unset': configure,
  'secrets give-up': ({ machine, flag, print }) => giveUp(machine, { confirm: flag('confirm'), print }),
  'secrets rotate': ({ machine, print }) => rotateSecrets(machine, print),
  'certs rotate': async ({ machine, flag, print }) =>
    flag('ca') === undefined
      ? reissueLeaves(machine, {
          ...requireRecord(machine),
          leaves: masterLeaves(machine, { apiHosts: [], storeHosts: [] }),
        })
      : rotateAuthorities(machine, {
          isFinal: flag('finish') !== undefined,
          consent: consentOn(machine, 'allow-lockout', flag('allow-lockout') !== undefined),
          timeoutMs: TIMEOUT_MS,
          print,
        }),
  'certs revoke': ({ machine, first, flag, print }) => {
    const [user, untilMs] = [flag('user'), machine.clock.wallMs()];
    return revoke(machine, user ? { users: [user], untilMs, allowsUnlisted: true } : { certificate: first }, print);
  },
  'snapshot save': ({ machine, first }) =>
    onStore(machine, 'cannot save a snapshot', async (kv) => {
      const pieces = await collect(kv.snapshot());
      await machine.disk.writeFileAtomically(first, Buffer.concat(pieces.map(({ blob }) => blob)));
    }),
  'snapshot restore': async ({ machine, first, flag, print }) => {
    const settings = {
      ...restoreSettings(new Map([['data-dir', machine.root]])),
      pki: flag('pki') ?? '',
      allowsDataLoss: allowsDataLoss(flag),
    };
    describePlan(await restoreMasterSnapshot(first, settings, machine)).forEach(print);
  },
  'controllers resume': ({ machine }) => resumeControllers(machine),
  'backup forget': ({ machine, print }) => forgetArchives(machine, { ...FOR_REAL, print }),
  'backup now': ({ machine }) =>
    onStore(machine, 'cannot request a base', (kv) => requestBase(kv, { ...machine, timeoutMs: TIMEOUT_MS })),
  'backup prune': (invoked) =>
    report(invoked, (archive) =>
      pruneReport(
        archive,
        {
          ...FOR_REAL,
          timeline: undefined,
          choose: () => ({ allMs: 1000, daily: 0, monthly: 0 }),
          consent: { flag: '--allow-data-loss', isGiven: true, ask: undefined, warn: invoked.print },
        },
        invoked.machine,
      ),
    ),
  'backup remove': (invoked) =>
    report(invoked, (archive) =>
      removeReport(archive, { ...FOR_REAL, timeline: Number(invoked.flag('timeline')) }, invoked.machine),
    ),
  'backup restore': (invoked) => {
    const { machine, flag } = invoked;
    const to = {
      member: restoreSettings(new Map([['data-dir', machine.root]])),
      snapshotFile: undefined,
      certDir: undefined,
      allowsDataLoss: allowsDataLoss(flag),
      planStart: planForArchive,
    };
    return report(invoked, (archive) =>
      restoreReport(archive, { ...to, target: { type: 'latest' }, timeline: Number(flag('timeline')) }, machine),
    );
  },
  'backup verify': (invoked) => report(invoked, (archive) => verifyReport(archive, undefined, invoked.machine)),
};

const allowsDataLoss = (flag: Invoked['flag']): boolean => flag('allow-data-loss') !== undefined;

const linesOf = ({ summary, lines }: Outcome): readonly string[] => [
  ...(summary ? describePlan(summary) : []),
  ...lines,
];

function configure({ machine, first, print }: Invoked): Promise<void> {
  const [name = '', value] = first.split(/=(.*)/);
  return setSettings(machine, new Map([[requireClusterName(name), value]]), { print });
}

async function report(
  { machine, settings, print }: Invoked,
  work: (archive: Archive) => ReturnType<typeof verifyReport>,
): Promise<void> {
  const archive = settings.has('backup-url')
    ? requiredArchive(settings)
    : archiveIn(readCopy(machine)?.settings?.values ?? {});
  const { lines, isFailure } = await withArchive(archive, work, machine);
  lines.forEach(print);
  if (isFailure) throw createFailure(lines.join(' '));
}
