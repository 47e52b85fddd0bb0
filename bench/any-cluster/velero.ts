import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { output, type Running, run, start } from '../../test/kit/process.ts';
import { until } from '../../test/kit/wait.ts';
import { type Cost, measureCost } from './cost.ts';
import { collectionOf, must } from './objects.ts';
import { PATIENCE, type Site } from './site.ts';

const OBJECTS = '/apis/velero.io/v1/namespaces/velero';
const UNLIMITED = ['--client-qps=100000', '--client-burst=100000'];
const ENDED = /^(?:Completed|Failed|PartiallyFailed)/;

export interface Velero {
  readonly server: Running;
  /** Backs up the whole cluster. */
  backUp(): Promise<Cost>;
  /** Restores a namespace from that backup. */
  restore(namespace: string): Promise<Cost>;
}

/** Installs Velero's CRDs, and starts its server with the plugins in the folder `plugins` beside `program`. */
export async function startVelero(site: Site, program: string, processes: Running[]): Promise<Velero> {
  const { api, folder, kubeconfig } = site;
  const common = [`--kubeconfig=${kubeconfig}`, '--namespace=velero'];
  const name = `bench-${Date.now()}`;
  const create = (kind: string, spec: object): Promise<unknown> =>
    must(api, 'POST', `${OBJECTS}/${kind.toLowerCase()}s`, {
      apiVersion: 'velero.io/v1',
      kind,
      metadata: { name },
      spec,
    });
  const phaseOf = async (kind: string, pattern: RegExp): Promise<string> => {
    const path = `${OBJECTS}/${kind.toLowerCase()}s/${name}`;
    const read = async (): Promise<string | undefined> => {
      if (server.child.exitCode !== null) throw new Error(`Velero exited\n${server.errors().slice(-3000)}`);
      return pattern.exec((await must<{ status?: { phase?: string } }>(api, 'GET', path)).status?.phase ?? '')?.input;
    };
    return until(read, { ...PATIENCE, everyMs: 250 });
  };
  const measure = (kind: string, spec: object): Promise<Cost> =>
    measureCost(site.pids, async (watch) => {
      watch(server.pid);
      await create(kind, spec);
      const phase = await phaseOf(kind, ENDED);
      if (phase !== 'Completed') throw new Error(`Velero's ${kind} is ${phase}\n${server.errors().slice(-3000)}`);
    });
  await output(run(program, ['install', '--crds-only', ...common], PATIENCE));
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'velero' } });
  // A restore reads the image from Velero's Deployment. No controller runs it.
  const labels = { component: 'velero' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'velero', image: 'velero/velero:none' }] } };
  const deployment = { metadata: { name: 'velero' }, spec: { selector: { matchLabels: labels }, template } };
  await api.call('POST', collectionOf('velero', 'deployments'), deployment);
  // A folder of etcd that is used again has those of an earlier run.
  for (const plural of ['backupstoragelocations', 'backups']) await must(api, 'DELETE', `${OBJECTS}/${plural}`);
  const { AWS_ENDPOINT_URL_S3: s3Url, AWS_REGION: region, AWS_CA_BUNDLE: caFile = '' } = process.env;
  await create('BackupStorageLocation', {
    provider: 'aws',
    objectStorage: { bucket: 'backups', prefix: 'velero', caCert: await readFile(caFile, 'base64') },
    config: { region, s3Url, s3ForcePathStyle: 'true' },
  });
  const own = [
    `--plugin-dir=${join(dirname(program), 'plugins')}`,
    '--metrics-address=127.0.0.1:0',
    '--profiler-address=',
  ];
  const server = start(program, ['server', ...common, ...own, ...UNLIMITED], {
    env: { TMPDIR: folder },
    logPath: join(folder, 'velero.log'),
  });
  processes.push(server);
  await phaseOf('BackupStorageLocation', /^Available/);
  return {
    server,
    backUp: () => measure('Backup', { storageLocation: name, snapshotVolumes: false }),
    restore: (namespace) => measure('Restore', { backupName: name, includedNamespaces: [namespace] }),
  };
}
