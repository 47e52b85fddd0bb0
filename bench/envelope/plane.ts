import { once } from 'node:events';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { freePorts } from '../../io/node/free-ports.ts';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { temporaryFolder } from '../../test/kit/cluster.ts';
import { type Store, startKeelson, startRealEtcd } from '../../test/kit/etcd.ts';
import { type Usage, usageOf } from '../usage.ts';
import { Client, until } from './client.ts';
import { Master, writeCredentials } from './master.ts';
import type { Options, Side } from './options.ts';
import { Probe } from './probe.ts';

const STORE_FLAGS = [`--quota-backend-bytes=${8 * 2 ** 30}`];

/** A store of one member, two masters of which the first runs, and all nodes. */
export interface ControlPlane {
  readonly masters: readonly [Master, Master];
  readonly client: Client;
  readonly probe: Probe;
  /** Returns the number of kubelet clients that are not connected. Undefined with simulated nodes. */
  readonly missingKubelets: (() => Promise<number>) | undefined;
  usage(): { readonly masters: Usage; readonly store: Usage };
  diskBytes(): Promise<number>;
}

/** Starts a control plane, waits for its nodes, calls `use`, and stops everything. */
export async function withControlPlane<T>(
  side: Side,
  options: Options,
  use: (plane: ControlPlane) => Promise<T>,
): Promise<T> {
  const { path: folder, remove } = await temporaryFolder();
  const stops: (() => Promise<unknown>)[] = [remove];
  try {
    const { nodes, limitMs, profileFolder } = options;
    const store = await startStore(side, join(folder, 'store'));
    stops.push(() => store.stop());
    await writeCredentials(folder, nodes);
    const ports = await freePorts(2);
    const masterAt = (port = 0): Master => new Master({ ...options, side, folder, storeUrls: store.clientUrls, port });
    const masters = [masterAt(ports[0]), masterAt(ports[1])] as const;
    stops.push(() => Promise.all(masters.map((one) => one.stop(profileFolder === undefined ? 'SIGKILL' : 'SIGTERM'))));
    await masters[0].start();
    if (options.isSpread) await masters[1].start();
    const [client, probe] = [new Client(ports), new Probe(ports)];
    stops.push(() => Promise.all([client.close(), probe.stop()]));
    const kubelets = side === 'simulated' ? undefined : startKubelets(options, ports);
    if (kubelets !== undefined) stops.push(kubelets.stop);
    const areRegistered = async (): Promise<boolean> =>
      kubelets === undefined ? hasNodes(client, nodes) : (await kubelets.missing()) === 0;
    if ((await until(areRegistered, limitMs)) === undefined)
      throw new Error(`${side}: the nodes did not register in time`);
    return await use({
      ...{ masters, client, probe, missingKubelets: kubelets?.missing },
      usage: () => ({
        masters: usageOf(masters.flatMap(({ pids }) => pids)),
        store: usageOf(store.processes.map(({ pid }) => pid)),
      }),
      diskBytes: () => sizeOf(join(folder, 'store')),
    });
  } finally {
    for (const stop of stops.reverse()) await stop();
  }
}

const startStore = (side: Side, folder: string): Promise<Store> =>
  side === 'kubernetes'
    ? startRealEtcd(folder, 1, { args: STORE_FLAGS })
    : startKeelson(folder, 1, STORE_FLAGS, { env: PROCESS_SETTINGS });

function startKubelets({ nodes, isSpread }: Options, ports: readonly number[]) {
  const worker = new Worker(new URL('./kubelet-worker.js', import.meta.url), {
    workerData: { nodes, ports, isSpread },
  });
  return {
    async missing(): Promise<number> {
      worker.postMessage('count');
      return nodes - (await once(worker, 'message'))[0];
    },
    stop: () => worker.terminate(),
  };
}

async function hasNodes(client: Client, nodes: number): Promise<boolean> {
  const page = await client.read<{ items: unknown[]; metadata: { remainingItemCount?: number } }>(
    '/api/v1/nodes?limit=1',
  );
  return (page?.items.length ?? 0) + (page?.metadata.remainingItemCount ?? 0) >= nodes;
}

/** Returns the space that the files occupy. A file that is removed meanwhile counts nothing. */
async function sizeOf(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  const files = await Promise.all(names.map((name) => stat(join(folder, name)).catch(() => undefined)));
  return files.reduce((sum, file) => sum + (file?.blocks ?? 0) * 512, 0);
}
