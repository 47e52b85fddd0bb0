import { measureAdmitted } from '../admitted/loads.ts';
import { measureCommands } from '../bulk/commands.ts';
import { measureBulk } from '../bulk/measure.ts';
import type { SideName } from '../kube/servers.ts';
import { measureOrdinary } from '../ordinary/loads.ts';
import { measureSustained } from '../ordinary/sustained.ts';
import { measureFill, measureRollout, measureTestCluster } from './clusters.ts';
import { measureFaults, measureLostLeader, measureLostMaster } from './failover.ts';
import type { Run } from './results.ts';
import { measureBackup, measureMemory, measureRates, measureRestores } from './store.ts';

/** How a set of rows is measured. */
export interface Measurement {
  /** Each part runs in its own process, and fails alone. */
  readonly parts: Readonly<Record<string, (run: Run) => Promise<void>>>;
  /** The deadline of each part. */
  readonly limitSeconds: number;
  /** How often all parts run in turn, so that a slow spell of the machine does not hit one side alone. The default is 1. */
  readonly rounds?: number;
  /** Whether the parts create their own namespaces, in processes that must outlive them to undo a fault. */
  readonly isolatesItself?: true;
}

/** One table of the results page. */
export interface Section extends Measurement {
  readonly title: string;
  readonly text: string;
  /** The headings of our column and, if there is one, of theirs. */
  readonly sides: readonly string[];
}

const onBothSides = (measure: (run: Run, side: SideName) => Promise<void>): Pick<Section, 'sides' | 'parts'> => ({
  sides: ['Keelson', 'Kubernetes'],
  parts: { Keelson: (run) => measure(run, 'keelson'), Kubernetes: (run) => measure(run, 'kubernetes') },
});

/** What `--second-node` measures. It yields one sentence instead of a table. */
export const SECOND_NODE: Measurement = {
  parts: { Keelson: (run) => measureOrdinary(run, 'keelson', { skipsIdle: true }) },
  limitSeconds: 180,
  rounds: 3,
};

/** The sections, in the order in which they are measured and shown. */
export const SECTIONS: Readonly<Record<string, Section>> = {
  ordinary: {
    title: 'An ordinary cluster',
    text: '`keelson server --init` beside etcd, kube-apiserver, kube-controller-manager and kube-scheduler.',
    ...onBothSides(measureOrdinary),
    limitSeconds: 360,
    rounds: 3,
  },
  sustained: {
    title: 'Writes on a warm master',
    text: '64 clients write over 16 HTTP/2 connections. The rates are measured; more API-server processes raise them only with more cores.',
    sides: ['Keelson', 'Kubernetes'],
    parts: { writes: measureSustained },
    limitSeconds: 600,
  },
  admitted: {
    title: 'Writes under admission rules',
    text: '16 clients create Pods. The last load has all three rules, Pods of 10 KB, and ten watchers.',
    sides: ['Keelson', 'Kubernetes'],
    parts: { writes: measureAdmitted },
    limitSeconds: 300,
  },
  rollout: {
    title: "Kubernetes' own controllers",
    text: 'The real controller manager and scheduler start on each API server, and give every Pod of a Deployment a node.',
    ...onBothSides(measureRollout),
    limitSeconds: 240,
  },
  store: {
    title: 'The store',
    text: 'Rates are those of three members, and memory is that of one. Values have 256 bytes.',
    sides: ['Keelson', 'etcd'],
    parts: { rates: measureRates, memory: measureMemory },
    limitSeconds: 330,
  },
  bulk: {
    title: "The store's bulk work",
    text: 'One member on each side. Values have 500 random bytes, and each time ends with the last byte of the response.',
    sides: ['Keelson', 'etcd'],
    parts: { stores: measureBulk },
    limitSeconds: 360,
  },
  commands: {
    title: 'The command line',
    text: '`keelson snapshot` beside `etcdctl` and `etcdutl`, on such stores. Each time includes the start of the program.',
    sides: ['Keelson', 'etcd'],
    parts: { snapshots: measureCommands },
    limitSeconds: 180,
  },
  'test-cluster': {
    title: 'A new cluster for a test',
    text: '`startCluster()` in a new Node process, beside etcd and kube-apiserver as envtest starts them.',
    ...onBothSides(measureTestCluster),
    limitSeconds: 90,
  },
  leader: {
    title: 'The store loses its leader',
    text: 'The longest time without an acknowledged write. After a freeze, both sides wait for an election timeout.',
    sides: ['Keelson', 'etcd'],
    parts: { stores: measureLostLeader },
    limitSeconds: 180,
  },
  master: {
    title: 'One of three masters is killed',
    text: 'The master leads the store and runs the controllers. The client uses another one.',
    ...onBothSides(measureLostMaster),
    limitSeconds: 180,
  },
  faults: {
    title: 'One of three masters is degraded',
    text: 'The longest stall of any write, read or watch behind `keelson balance`, within 20 s of a fault that stays.',
    sides: ['Keelson', 'Kubernetes'],
    parts: {
      network: (run) => measureFaults(run, ['unplugged', 'loss']),
      machine: (run) => measureFaults(run, ['starved', 'full-disk']),
    },
    limitSeconds: 200,
    isolatesItself: true,
  },
  backup: {
    title: 'The cost of continuous backup',
    text: 'Three members of Keelson, with and without an encrypted archive on their disk.',
    sides: ['with backup', 'without'],
    parts: { writes: measureBackup },
    limitSeconds: 120,
  },
  restore: {
    title: 'A restore',
    text: '`keelson backup restore` reads a base and its log, and `etcdutl` a snapshot of the same state.',
    sides: ['Keelson', 'etcdutl'],
    parts: { restores: measureRestores },
    limitSeconds: 200,
  },
  kubelets: {
    title: 'Kubelet clients',
    text: "One master runs Deployments on clients that make a kubelet's requests in protobuf.",
    ...onBothSides((run, side) => measureFill(run, side, { nodes: 500, pods: 3_000, limitSeconds: 360 })),
    limitSeconds: 420,
  },
  'full-size': {
    title: "Kubernetes' full size",
    text: 'One master runs Deployments on simulated nodes.',
    sides: ['Keelson'],
    parts: { fill: (run) => measureFill(run, 'simulated', { nodes: 5_000, pods: 150_000, limitSeconds: 1_500 }) },
    limitSeconds: 1_600,
  },
};
