import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Cluster, client, KEELSON } from '../../test/kit/cluster.ts';
import { run, start } from '../../test/kit/process.ts';
import { Side } from '../kube/servers.ts';
import { type Usage, usageOf } from '../usage.ts';

/** A cluster that runs. */
export interface RunningCluster {
  readonly usage: () => Usage;
  /** Undefined if this side has no controllers that run Deployments. */
  readonly kubeconfig: string | undefined;
  /** For an embedded cluster, the milliseconds since the call of `startCluster()`. */
  readonly callMs?: number;
  stop(): Promise<unknown>;
}

export interface ClusterSide {
  readonly name: string;
  readonly text: string;
  /** Resolves when the cluster is ready. `folder` is empty, and the side's own. `nodes`: simulated ones; default: as many as the cluster has by itself. */
  readonly start: (folder: string, nodes?: number) => Promise<RunningCluster>;
}

/** Returns the kinds of cluster of the build with this command line. */
export const clustersOf = (program = KEELSON): readonly ClusterSide[] => [
  {
    name: 'embedded',
    text: '`startCluster()` in a new Node process',
    start: (_, nodes) => startEmbedded(program, nodes),
  },
  {
    name: 'up-1',
    text: '`keelson up --members 1`',
    start: (folder, nodes) => startUp(folder, ['--members', '1'], { program, nodes }),
  },
  {
    name: 'up',
    text: '`npm start`: three members, three API servers',
    start: (folder, nodes) => startUp(folder, [], { program, nodes }),
  },
];

export const ENVTEST: ClusterSide = {
  name: 'envtest',
  text: 'etcd and kube-apiserver, as envtest starts them',
  async start(folder) {
    const side = await Side.start('kubernetes', folder, { members: 1 });
    await side.startApi();
    const usage = (): Usage => {
      const [api, store] = [side.apiUsage(), side.storeUsage()];
      return {
        cpuSeconds: api.cpuSeconds + store.cpuSeconds,
        residentBytes: api.residentBytes + store.residentBytes,
      };
    };
    return { usage, kubeconfig: undefined, stop: () => side.stop() };
  },
};

const READY_MS = 120_000;

async function startEmbedded(program: string, nodes?: number): Promise<RunningCluster> {
  const entry = pathToFileURL(join(program, '..', '..', 'embed', 'index.js')).href;
  const script = `
    const { startCluster } = await import(${JSON.stringify(entry)});
    const calledMs = performance.now();
    const cluster = await startCluster(${JSON.stringify({ nodes })});
    process.on('SIGTERM', () => cluster.stop().then(() => process.exit(0)));
    console.log('ready ' + (performance.now() - calledMs) + ' ' + cluster.kubeconfig);`;
  const node = start(process.execPath, ['--input-type=module', '--eval', script]);
  await node.waitFor(/^ready .*\n/m, READY_MS);
  const [, callMs, kubeconfig] = /^ready (\S+) (.*)$/m.exec(node.output()) ?? [];
  return { usage: () => usageOf([node.pid]), kubeconfig, callMs: Number(callMs), stop: () => node.stop() };
}

async function startUp(
  folder: string,
  args: readonly string[],
  { program, nodes }: { readonly program: string; readonly nodes: number | undefined },
): Promise<RunningCluster> {
  const chosen = nodes === undefined ? [] : ['--nodes', String(nodes)];
  const cluster = await Cluster.start(join(folder, 'data'), [...args, ...chosen], program);
  const { members, apiservers, kubeconfig } = cluster.endpoints;
  const pids = new Set([cluster.up.pid, ...members.map(({ pid }) => pid), ...apiservers.map(({ pid }) => pid)]);
  return { usage: () => usageOf([...pids]), kubeconfig, stop: () => cluster.stop() };
}

const INSTANT_DEPLOYMENT = JSON.stringify({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 3,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' }, annotations: { 'simulation.keelson/start-seconds': '0' } },
      spec: { containers: [{ name: 'nginx', image: 'nginx' }] },
    },
  },
});

/** Whether simulated Pods take their default time to start, or none. */
export type PodStart = 'default' | 'instant';

/** Returns the milliseconds from creating a Deployment of three Pods until a second command sees them ready. */
export async function deploy(kubeconfig: string, podStart: PodStart): Promise<number> {
  const kubectl = async (args: readonly string[], input = ''): Promise<void> => {
    const { code, stderr } = await run(client('KUBECTL'), ['--kubeconfig', kubeconfig, ...args], { input });
    if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}`);
  };
  const startedMs = performance.now();
  if (podStart === 'instant') await kubectl(['create', '--validate=false', '-f', '-'], INSTANT_DEPLOYMENT);
  else await kubectl(['create', 'deployment', 'web', '--image=nginx', '--replicas=3']);
  await kubectl(['wait', 'deployment/web', '--for=jsonpath={.status.readyReplicas}=3', '--timeout=60s']);
  return performance.now() - startedMs;
}
