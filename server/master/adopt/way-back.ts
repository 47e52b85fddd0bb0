import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { minorOf } from '../../../apiserver/scheme/releases.ts';
import { readTransformers } from '../../../config/apiserver/encryption-options.ts';
import { storePrefix } from '../../../config/apiserver/store-options.ts';
import { isTransientFileError } from '../../../config/error-class.ts';
import { createFailure, UsageError } from '../../../config/usage-error.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import { hostOf } from '../../host/url.ts';
import { Findings } from '../../kubeadm/findings.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import { ASIDE, readManifest } from '../../kubeadm/manifests.ts';
import type { OlderReader } from '../../kubeadm/older-release.ts';
import { bindOnce } from '../../process/preflight.ts';
import { findHarm } from '../settings/harm.ts';
import type { Exported } from '../state/adoption.ts';
import type { KubeadmRecord, MasterPaths } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { readCopy } from '../state/settings/copy.ts';
import { releaseIn, withoutRelease } from '../state/settings/release.ts';
import { differingNames } from '../state/settings/values.ts';
import { clusterValuesOf, readKubeadm } from './kubeadm.ts';
import { servedMinorOf } from './release.ts';

const execute = promisify(execFile);

/** Checks that kubeadm's files still fit the cluster's keys and data. Errors: UsageError. */
export function assertKubeadmFits(
  paths: MasterPaths,
  { directory }: KubeadmRecord,
  print: (line: string) => void,
): void {
  const findings = new Findings();
  const kubeadm = readKubeadm(directory, findings);
  const { pki } = kubeadm;
  const reject = (why: string): UsageError => new UsageError(`--export: ${why}. Nothing was done`);
  if (pki === undefined) throw reject(findings.blockers.map(({ message }) => message).join('; '));
  const current = readAuthorities(paths);
  if ((['ca.key', 'sa.key'] as const).some((name) => pki.authorities[name] !== current[name]))
    throw reject(`the cluster's CA was rotated, and ${directory} has the old one`);
  if (pki.expiresMs < Date.now()) throw reject('run kubeadm certs renew all on each master first');
  const cluster = readCopy(paths)?.settings;
  if (cluster === undefined) return;
  const values = clusterValuesOf(kubeadm);
  if (cluster.keys.writing !== '' || !cluster.keys.isRewritten)
    throw reject('a kube-apiserver cannot read the Secrets; run keelson config set secrets-encryption=false');
  const harm = findHarm(cluster, values, { isAlone: true });
  if (harm !== undefined)
    throw reject(`correct --${harm.name} in ${join(directory, ASIDE)} on each master, or ${harm.effect}`);
  const differing = differingNames(withoutRelease(cluster.values), values);
  if (differing.length > 0) print(`these settings return to their values in the manifests: ${differing.join(', ')}`);
}

/** Returns how kubeadm's programs read the store, if their release is older than the cluster's. Errors: UsageError. */
export function findOlderReader(
  paths: MasterPaths,
  { directory }: KubeadmRecord,
  print: (line: string) => void,
): OlderReader | undefined {
  const { apiServer, settings } = readKubeadm(directory, new Findings());
  const minor = servedMinorOf(apiServer);
  const release = releaseIn(readCopy(paths)?.settings?.values ?? {});
  if (Number.isNaN(minor))
    print(`${apiServer.image} names no release; workloads may roll out if it is older than ${release}`);
  if (!(minor < minorOf(release))) return undefined;
  print(`the API returns from ${release} to 1.${minor}`);
  const prefix = storePrefix(settings['etcd-prefix'] ?? '/registry');
  return { minor, prefix, transformerOf: readTransformers(settings['encryption-provider-config'] ?? ''), print };
}

/** Checks that etcdutl can be run. Errors: UsageError. */
export async function assertHasEtcdutl(): Promise<void> {
  await execute('etcdutl', ['version'], { timeout: MASTER_LIMITS.callMs }).catch(() => {
    throw new UsageError("going back needs etcdutl, of etcd's version, in the PATH of each master. Nothing was done");
  });
}

/** Returns the SHA-256 of a file. Errors: UsageError. */
export async function hashSnapshot(file: string): Promise<string> {
  const hash = createHash('sha256');
  try {
    for await (const chunk of createReadStream(file)) hash.update(chunk);
  } catch (error) {
    throw new UsageError(`cannot read ${file}: ${(error as NodeJS.ErrnoException).code}`, {
      isTransient: isTransientFileError(error),
    });
  }
  return hash.digest('hex');
}

interface RestoreOptions {
  readonly kubeadm: KubeadmRecord;
  readonly exported: Exported;
  /** Called once the new data is complete. */
  readonly beforeReplacing: () => Promise<void>;
  readonly print: (line: string) => void;
}

/** Replaces the data of this machine's stopped etcd, and keeps the old data. Errors: UsageError, ExitError. */
export async function restoreEtcd(
  file: string,
  { kubeadm, exported, beforeReplacing, print }: RestoreOptions,
): Promise<void> {
  const flags = readManifest(kubeadm.directory, 'etcd')?.flags;
  const [name, peerUrl, dataDir] = ['name', 'initial-advertise-peer-urls', 'data-dir'].map((flag) => flags?.get(flag));
  if (!name || !peerUrl || !dataDir || flags?.has('wal-dir'))
    throw new UsageError(
      `${join(kubeadm.directory, ASIDE, 'etcd.yaml')} must have --name, --initial-advertise-peer-urls and --data-dir, and no --wal-dir`,
    );
  const id = exported.sha256.slice(0, 12);
  // The directory itself is often a mount point, so everything happens inside it.
  const member = join(dataDir, 'member');
  const scratch = join(dataDir, `restoring-${id}`);
  const old = join(dataDir, `member-before-${id}`);
  // A repeated command must not replace data to which etcd has written since.
  if (existsSync(old) && existsSync(member)) return;
  if ((await bindOnce(hostOf(peerUrl), Number(new URL(peerUrl).port))) === 'EADDRINUSE')
    throw createFailure(`the old etcd still runs at ${peerUrl}; stop it. Nothing was done`);
  await assertHasEtcdutl();
  await rm(scratch, { recursive: true, force: true });
  const identity = [
    `--name=${name}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=${exported.etcdPeers}`,
    `--initial-cluster-token=${id}`,
  ];
  await execute('etcdutl', ['snapshot', 'restore', file, `--data-dir=${scratch}`, ...identity], {
    timeout: ADOPT_LIMITS.restoreMs,
  }).catch((error: Error) => {
    throw createFailure(`etcdutl failed: ${error.message.trim().split('\n').at(-1)}`);
  });
  await beforeReplacing();
  await (existsSync(member) ? nodeDisk.rename(member, old) : mkdir(old, { recursive: true }));
  await nodeDisk.rename(join(scratch, 'member'), member);
  await nodeDisk.syncDirectory(dataDir);
  await rm(scratch, { recursive: true });
  print(`restored etcd; its data from before the adoption is in ${old}`);
}
