/** A real kube-apiserver with its controller manager, and the process that records it. No Pod runs. */

import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../../../io/node/free-ports.ts';
import { client, clientAt, KEELSON, Kubectl, temporaryFolder } from '../../kit/cluster.ts';
import { startRealEtcd } from '../../kit/etcd.ts';
import { ADMIN_TOKEN, kubeComponents, startKubeMaster, writeKubeconfig, writeTokens } from '../../kit/kubernetes.ts';
import { output, type Running, run, start } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { KubeApi } from '../kube-apiserver/kit.ts';

export const WAIT = { timeoutMs: 120_000, everyMs: 200, maxEveryMs: 1000 };
const CONTROLLERS = ['--leader-elect=false', '--kube-api-qps=1000', '--kube-api-burst=1000'];

export type Site = Awaited<ReturnType<typeof startSite>>;

/** Appends to `cleanups` what the caller must run in reverse, also after an error. */
export async function startSite(cleanups: (() => unknown)[]) {
  const folder = await temporaryFolder();
  cleanups.push(folder.remove);
  const at = (name: string): string => join(folder.path, name);
  const [port = 0] = await freePorts(1);
  const server = `https://127.0.0.1:${port}`;
  await writeFile(at('key'), randomBytes(32).toString('hex'), { mode: 0o600 });
  writeTokens(folder.path, 'token-of-the-developer,developer,developer\n');
  const kubeconfig = writeKubeconfig(at('kubeconfig'), { server, token: ADMIN_TOKEN });
  const etcd = await startRealEtcd(at('etcd'), 1);
  const processes: Running[] = [];
  const api = new KubeApi(port);
  cleanups.push(
    () => etcd.stop(),
    () => Promise.all(processes.map((one) => one.stop('SIGKILL'))),
    () => api.close(),
  );
  const master = { folder: folder.path, port, storeUrls: etcd.clientUrls, flags: ['--authorization-mode=RBAC'] };
  await startKubeMaster({ ...master, wait: { everyMs: 500 } }, processes);
  const controllerFlags = [
    `--service-account-private-key-file=${at('sa.key')}`,
    `--flex-volume-plugin-dir=${at('plugins')}`,
  ];
  const [startManager] = kubeComponents(folder.path, server, { flags: CONTROLLERS, controllerFlags });
  const archive = new Map(Object.entries({ 'backup-url': `file://${at('archive')}`, 'backup-key-file': at('key') }));
  const archiveFlags = [...archive].map(([name, value]) => `--${name}=${value}`);
  const follow = ['backup', 'follow', `--kubeconfig=${kubeconfig}`, `--data-dir=${at('copy')}`, ...archiveFlags];
  const startFollower = async (): Promise<Running> => {
    const started = start(process.execPath, [KEELSON, ...follow, '--omit-namespaces=private']);
    processes.push(started);
    await eventually('it records', () => started.errors().includes('recording the cluster'), WAIT);
    return started;
  };
  processes.push(...(startManager ? [startManager()] : []));
  let follower = await startFollower();
  await eventually('a base is archived', () => follower.errors().includes('archived a base'), WAIT);
  const helmEnv = { KUBECONFIG: kubeconfig, HELM_CACHE_HOME: at('helm'), HELM_CONFIG_HOME: at('helm') };
  return {
    at,
    api,
    /** Runs `work` while nothing records the cluster. */
    async unrecorded(work: () => Promise<unknown>): Promise<void> {
      await follower.stop('SIGKILL');
      await work();
      follower = await startFollower();
    },
    kubectl: new Kubectl(client('KUBECTL'), kubeconfig, at('cache')),
    developer: writeKubeconfig(at('developer'), { server, token: 'token-of-the-developer' }),
    /** The options of a command that runs in this process. */
    options: { kubeconfig, archive, yes: true },
    keelson: (...args: readonly string[]) =>
      run(process.execPath, [KEELSON, ...args, ...archiveFlags], { timeoutMs: 120_000 }),
    helm: (...args: readonly string[]) => output(run(clientAt('helm/bin/helm'), args, { env: helmEnv })),
  };
}
