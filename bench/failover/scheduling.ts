import { setTimeout as pause } from 'node:timers/promises';
import { Cluster } from '../../test/kit/cluster.ts';
import { eventually } from '../../test/kit/process.ts';
import { targetOf } from '../cluster/scheduling.ts';
import { ApiConnection } from '../kube/api-connection.ts';

/** Time for the supervisor to restart a server, and for the standbys to find the leader. */
const SETTLE_MS = 5000;

/**
 * Sends `signal` to each API server of `keelson up` in turn, so that the one that runs the controllers is among them.
 * Returns the longest time from the signal until a new Deployment's Pod has a node.
 */
export async function measureSchedulingOutage(dataDir: string, signal: NodeJS.Signals): Promise<number> {
  const cluster = await Cluster.start(dataDir, ['--console=false']);
  try {
    let longestMs = 0;
    for (const victim of [0, 1, 2]) {
      await pause(SETTLE_MS);
      const { apiservers, kubeconfig } = await cluster.refresh();
      const [stopped, survivor] = [apiservers[victim], apiservers[(victim + 1) % apiservers.length]];
      if (stopped === undefined || survivor === undefined) throw new Error('the cluster needs three API servers');
      const connection = await ApiConnection.open({
        ...targetOf(kubeconfig),
        port: Number(new URL(survivor.url).port),
      });
      process.kill(stopped.pid, signal);
      longestMs = Math.max(longestMs, await timeToSchedule(connection, `app-${victim}`));
      connection.close();
    }
    return longestMs;
  } finally {
    await cluster.stop();
  }
}

async function timeToSchedule(connection: ApiConnection, name: string): Promise<number> {
  const startMs = performance.now();
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'nginx' }] } };
  const created = await connection.fetch('POST', '/apis/apps/v1/namespaces/default/deployments', {
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  });
  if (created.status !== 201) throw new Error(`the Deployment was rejected: ${created.body}`);
  const pods = `/api/v1/namespaces/default/pods?labelSelector=app%3D${name}`;
  const isScheduled = async (): Promise<true | undefined> =>
    (await connection.fetch('GET', pods)).body.includes('"nodeName"') || undefined;
  await eventually(`a Pod of ${name} has a node`, isScheduled, { timeoutMs: 60_000, everyMs: 20 });
  return performance.now() - startMs;
}
