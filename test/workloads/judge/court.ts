import { join } from 'node:path';
import { releaseOfProgram } from '../../conformance/kube-apiserver/release.ts';
import { SCHEDULER } from '../../conformance/kube-components/kit.ts';
import { Cluster, temporaryFolder } from '../../kit/cluster.ts';
import { Api, type Item } from './api.ts';
import { DEVICES, DISKS } from './nodes.ts';
import { PRIORITIES } from './pods.ts';
import { READER, RealScheduler } from './real-scheduler.ts';

/** One API server with Keelson's scheduler, and the real one beside it. */
export interface Court {
  readonly api: Api;
  readonly real: RealScheduler;
}

const FLAGS = [
  ...['--members=1', '--nodes=0'],
  '--controllers=scheduler,persistentvolume-binder,persistentvolume-state',
  // No controller removes the taint of a new node, or creates service accounts.
  '--disable-admission-plugins=TaintNodesByCondition,ServiceAccount',
];

const [metadata, apiGroup] = [{ name: READER }, 'rbac.authorization.k8s.io'];
const COMMON: readonly Item[] = [
  ['clusterroles', { metadata, rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list', 'watch'] }] }],
  [
    'clusterrolebindings',
    {
      metadata,
      roleRef: { apiGroup, kind: 'ClusterRole', ...metadata },
      subjects: [{ apiGroup, kind: 'User', ...metadata }],
    },
  ],
  [
    'deviceclasses',
    { metadata: { name: 'gpu' }, spec: { selectors: [{ cel: { expression: `device.driver == "${DEVICES}"` } }] } },
  ],
  ['csidrivers', { metadata: { name: DISKS }, spec: { storageCapacity: true } }],
  ...Object.entries(PRIORITIES).map(
    ([name, value]): Item => [
      'priorityclasses',
      { metadata: { name }, value, preemptionPolicy: name === 'polite' ? 'Never' : undefined },
    ],
  ),
];

/** Runs `work` with both schedulers on an empty cluster. Both get the feature gates, given as `NAME=true`. */
export async function withCourt<T>(work: (court: Court) => Promise<T>, gates: readonly string[] = []): Promise<T> {
  const folder = await temporaryFolder();
  const cleanups: (() => unknown)[] = [folder.remove];
  const flags = gates.map((gate) => `--feature-gates=${gate}`);
  const release = `--emulated-version=${releaseOfProgram(SCHEDULER)}`;
  try {
    const cluster = await Cluster.start(join(folder.path, 'cluster'), [...FLAGS, release, ...flags]);
    cleanups.push(() => cluster.stop());
    const api = new Api(cluster.endpoints.kubeconfig);
    cleanups.push(() => api.close());
    for (const item of COMMON) await api.create(item);
    const real = await RealScheduler.start(cluster, folder.path, flags);
    cleanups.push(() => real.stop());
    return await work({ api, real });
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup();
  }
}
