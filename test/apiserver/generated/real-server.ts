import { Agent } from 'node:https';
import { join } from 'node:path';
import { startKubeApiserver } from '../../conformance/kube-apiserver/kit.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { startRealEtcd } from '../../kit/etcd.ts';
import { ADMIN_TOKEN } from '../../kit/kubernetes.ts';
import { type Send, sendTo } from '../kit/server.ts';

const FLAGS = ['--service-cluster-ip-range=10.96.0.0/16', '--allow-privileged', '--event-ttl=1h'];

/** A handler that panics closes the connection. */
const PANIC = { code: 500, body: 'the connection was closed' };

/** Starts a real kube-apiserver with the settings of `startWholeServer` and `flags`, and stops it after `use`. */
export async function withRealServer(use: (send: Send) => Promise<void>, flags: readonly string[] = []): Promise<void> {
  const cleanUp: (() => unknown)[] = [];
  try {
    const folder = await temporaryFolder();
    cleanUp.push(() => folder.remove());
    const store = await startRealEtcd(join(folder.path, 'store'));
    cleanUp.push(() => store.stop());
    const kube = await startKubeApiserver(join(folder.path, 'kube'), store.clientUrls, [...FLAGS, ...flags]);
    const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
    cleanUp.push(
      () => kube.process.stop('SIGKILL'),
      () => kube.api.close(),
      () => agent.destroy(),
    );
    const url = `https://127.0.0.1:${kube.api.port}`;
    await use((method, path, body, headers) =>
      sendTo(url, agent, { method, path, body, headers: { authorization: `Bearer ${ADMIN_TOKEN}`, ...headers } }).catch(
        (error: NodeJS.ErrnoException) => (error.code === 'ECONNRESET' ? PANIC : Promise.reject(error)),
      ),
    );
  } finally {
    for (const undo of cleanUp.reverse()) await undo();
  }
}
