import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { client } from '../../test/kit/cluster.ts';
import { spawnKubeProgram } from '../../test/kit/kubernetes.ts';
import { type Running, start } from '../../test/kit/process.ts';
import { installClients } from '../clients.ts';
import { UsageError } from '../flags.ts';

/** The releases of the other side. */
export type Versions = Readonly<Record<'etcd' | 'kubernetes', string>>;

/** The oldest releases with which published results may compare. */
export const PEERS: Versions = { etcd: '3.7', kubernetes: '1.37' };

const PROGRAMS = ['etcd', 'etcdctl', 'etcdutl', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

/** Selects the programs in a folder, for this process and its children. Errors: UsageError if one is missing. */
export function usePeersIn(folder: string): void {
  const missing = PROGRAMS.filter((name) => !existsSync(resolve(folder, name)));
  if (missing.length > 0) throw new UsageError(`${folder} lacks ${missing.join(', ')}`);
  for (const name of PROGRAMS)
    process.env[`KEELSON_TEST_${name.toUpperCase().replaceAll('-', '_')}`] = resolve(folder, name);
}

/** Installs the programs that have not been selected, and returns the versions. Errors: UsageError. */
export async function findPeers(): Promise<Versions> {
  installClients({ needsAll: true });
  return {
    etcd: await versionOf(start(client('ETCD'), ['--version'])),
    kubernetes: await versionOf(spawnKubeProgram('kube-apiserver', ['--version'])),
  };
}

/** Errors: UsageError if a release is older than that of `PEERS`. */
export function checkPublishable({ etcd, kubernetes }: Versions): void {
  const isOlder = (found: string, least: string): boolean => found.localeCompare(least, 'en', { numeric: true }) < 0;
  if (isOlder(etcd, PEERS.etcd) || isOlder(kubernetes, PEERS.kubernetes))
    throw new UsageError(
      `published results need etcd ${PEERS.etcd} and Kubernetes ${PEERS.kubernetes}, not ${etcd} and ${kubernetes}: use --peers FOLDER, or --save none`,
    );
}

/** Returns the version that a program prints. Errors: UsageError. */
export async function versionOf({ child, exited, output }: Running): Promise<string> {
  await exited;
  const version = /\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?/.exec(output())?.[0];
  if (version === undefined) throw new UsageError(`${child.spawnfile} does not print a version`);
  return version;
}
