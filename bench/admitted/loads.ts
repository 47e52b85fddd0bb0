import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { CPU_SUFFIX } from '../headline/ratios.ts';
import { type Run, recorderOf } from '../headline/results.ts';
import { ApiConnection } from '../kube/api-connection.ts';
import { PROTOBUF_CODEC } from '../kube/codecs.ts';
import { nameOf } from '../kube/objects.ts';
import { podsPath } from '../kube/pods.ts';
import { whileWatched } from '../kube/watchers.ts';
import { type Side, startSide, TARGET } from '../ordinary/master.ts';
import { usageOf } from '../usage.ts';
import { largePod, type PodOf, smallPod } from './pods.ts';
import { createNamespace, type Place, policy, quota, type Rule, startWebhooks } from './rules.ts';

const SIZES = { connections: 4, clients: 16, pods: 500, warmUpRounds: 1, rounds: 3 };
/** Caches and controllers take in the last writes meanwhile. */
const SETTLE_MS = 300;

interface Load {
  readonly name: string;
  readonly rules: readonly Rule[];
  readonly podOf: PodOf;
  readonly watchers: number;
}

const loadsWith = (webhooks: Rule): readonly Load[] => [
  { name: 'two webhooks', rules: [webhooks], podOf: smallPod, watchers: 0 },
  { name: 'a policy of 20 expressions', rules: [policy], podOf: smallPod, watchers: 0 },
  { name: 'a quota', rules: [quota], podOf: smallPod, watchers: 0 },
  { name: "a real cluster's write", rules: [webhooks, policy, quota], podOf: largePod, watchers: 10 },
];

/** Measures the creation of Pods under admission rules. Both masters run at the same time, and take turns. */
export async function measureAdmitted(run: Run): Promise<void> {
  const { folder, scaled } = run;
  const loads = loadsWith(await startWebhooks(folder));
  const sides = [await startSide('kubernetes', folder), await startSide('keelson', folder)];
  const placeOf = ({ port }: Side, load: Load): Place => ({ port, namespace: `load-${loads.indexOf(load)}` });
  for (const side of sides)
    for (const load of loads) {
      await createNamespace(placeOf(side, load));
      for (const rule of load.rules) await rule(placeOf(side, load));
    }
  const count = scaled(SIZES.pods);
  for (let round = 0; round < SIZES.warmUpRounds + scaled(SIZES.rounds); round++)
    for (const load of loads) {
      const pods = Array.from({ length: count }, (_, i) =>
        PROTOBUF_CODEC.encode(load.podOf(nameOf(round * count + i))),
      );
      for (const side of sides) {
        const { seconds, cpuSeconds } = await createPods(placeOf(side, load), pods, { ...side, ...load });
        if (round < SIZES.warmUpRounds) continue;
        recorderOf(run, side.name)(load.name, '/s', [count / seconds]);
        recorderOf(run, side.name)(load.name + CPU_SUFFIX, 'µs', [(1e6 * cpuSeconds) / count]);
      }
    }
}

/** Returns the time until every watcher has seen every Pod, and the master's CPU time. */
async function createPods(
  { port, namespace }: Place,
  pods: readonly Uint8Array[],
  { pids, watchers }: Pick<Side, 'pids'> & Pick<Load, 'watchers'>,
): Promise<{ readonly seconds: number; readonly cpuSeconds: number }> {
  const [target, path, { type }] = [{ ...TARGET, port }, podsPath(namespace), PROTOBUF_CODEC];
  const connections = await ApiConnection.openAll({ ...target, accept: type, contentType: type }, SIZES.connections);
  const waiting = pods.values();
  const work = async (connection: ApiConnection): Promise<void> => {
    for (const pod of waiting) {
      const post = () => new Promise<number>((onEnd) => connection.request('POST', path, pod, { onEnd }));
      let status = await post();
      // kube-apiserver gives up after three conflicts with the quota's controller, and its clients try again.
      for (let repeats = 0; status === 409 && repeats < 10; repeats++) status = await post();
      assert.equal(status, 201, `a Pod in ${namespace} on port ${port}`);
    }
  };
  const clients = connections.flatMap((each) => Array.from({ length: SIZES.clients / SIZES.connections }, () => each));
  const watching = { target, path, watchers, connections: watchers, isProtobuf: true };
  return whileWatched(watching, pods.length, async (untilDelivered) => {
    const [before, startMs] = [usageOf(pids), performance.now()];
    await Promise.all(clients.map(work));
    if (watchers > 0) await untilDelivered();
    const seconds = (performance.now() - startMs) / 1000;
    for (const connection of connections) connection.close();
    await pause(SETTLE_MS);
    return { seconds, cpuSeconds: usageOf(pids).cpuSeconds - before.cpuSeconds };
  });
}
