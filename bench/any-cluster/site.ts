import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { requiredArchive } from '../../config/backup-command-options.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { ARCHIVE_SETTINGS } from '../../config/table/backup.ts';
import { parseFlags } from '../../config/values.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { Connections } from '../../kube-client/connections.ts';
import { KEELSON } from '../../test/kit/cluster.ts';
import { startRealEtcd } from '../../test/kit/etcd.ts';
import { ADMIN_TOKEN, startKubeMaster, writeKubeconfig, writeTokens } from '../../test/kit/kubernetes.ts';
import { startMinio } from '../../test/kit/minio.ts';
import { type Running, start } from '../../test/kit/process.ts';
import { QUOTA, writeKey } from '../backup/setup.ts';

/** The limit of every step. */
export const PATIENCE = { timeoutMs: 3_600_000, everyMs: 100 } as const;

/** The administrator's requests. None is retried. */
export interface Api {
  call(method: string, path: string, body?: object): Promise<{ readonly status: number; readonly text: string }>;
}

/** A kube-apiserver with etcd, and MinIO with the bucket `backups`. */
export interface Site {
  readonly folder: string;
  readonly api: Api;
  readonly kubeconfig: string;
  readonly archive: ArchiveSettings;
  /** The processes of the three servers. */
  readonly pids: readonly number[];
  /** Starts a command of Keelson on the archive. */
  keelson(...args: readonly string[]): Running;
  stopCluster(): Promise<void>;
}

export interface SiteOptions {
  readonly folder: string;
  readonly etcdFolder: string;
  readonly profileFolder: string | undefined;
  /** Gets every process at its start. The caller must stop them. */
  readonly processes: Running[];
}

/** Starts the servers, and gives this process the variables that lead to MinIO. */
export async function startSite({ folder, etcdFolder, profileFolder, processes }: SiteOptions): Promise<Site> {
  const [port = 0, s3Port = 0] = await freePorts(2);
  await mkdir(join(folder, 'minio'));
  const minio = await startMinio(join(folder, 'minio'), { address: '127.0.0.1', port: s3Port });
  processes.push(minio.server);
  Object.assign(process.env, minio.env, { AWS_EC2_METADATA_DISABLED: 'true' });
  const etcd = await startRealEtcd(etcdFolder, 1, { args: [QUOTA] });
  processes.push(...etcd.processes);
  writeTokens(folder);
  await writeKey(folder);
  const master = { folder, port, storeUrls: etcd.clientUrls, flags: ['--authorization-mode=RBAC'] };
  await startKubeMaster({ ...master, wait: { ...PATIENCE, everyMs: 500 } }, processes);
  const cluster = processes.filter((each) => each !== minio.server).reverse();
  const named = { 'backup-url': 's3://backups/keelson', 'backup-key-file': join(folder, 'key') };
  const flags = Object.entries(named).map(([name, value]) => `--${name}=${value}`);
  const profile = profileFolder === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profileFolder}`];
  const server = `https://127.0.0.1:${port}`;
  const connections = new Connections({ token: ADMIN_TOKEN, isInsecure: true });
  const { timeoutMs } = PATIENCE;
  return {
    folder,
    api: { call: (method, path, body) => connections.send({ url: server + path, method, body, timeoutMs }) },
    kubeconfig: writeKubeconfig(join(folder, 'kubeconfig'), {
      server,
      token: ADMIN_TOKEN,
    }),
    archive: requiredArchive(parseFlags(ARCHIVE_SETTINGS, new Map(Object.entries(named)))),
    pids: processes.map(({ pid }) => pid),
    keelson(...args) {
      const running = start(process.execPath, [...profile, KEELSON, ...args, ...flags], { env: PROCESS_SETTINGS });
      processes.push(running);
      return running;
    },
    async stopCluster() {
      connections.close();
      for (const each of cluster) await each.stop('SIGKILL');
    },
  };
}
