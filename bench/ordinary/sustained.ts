import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { CPU_SUFFIX, withProcesses } from '../headline/ratios.ts';
import { countText, type Run } from '../headline/results.ts';
import { ApiConnection } from '../kube/api-connection.ts';
import { JSON_CODEC, PROTOBUF_CODEC } from '../kube/codecs.ts';
import { CRDS } from '../kube/crds.ts';
import { nameOf } from '../kube/objects.ts';
import { podStatus, podsPath } from '../kube/pods.ts';
import type { PlannedRequest } from '../kube/requests.ts';
import { childrenOf, ownUsageOf, threadCpuSeconds, usageOf } from '../usage.ts';
import { type Side, send, startSide, TARGET } from './master.ts';
import { crdOf, podOf, ROUTES, routeOf } from './objects.ts';

const SIZES = { connections: 16, clients: 64, writes: 1_500, warmUpRounds: 5, rounds: 3 };
const PROCESSES = [1, 4];
/** kube-apiserver delays creates in the first seconds of a CRD. */
const NEW_CRD_MS = 6_000;
/** Caches and controllers take in the last writes meanwhile. */
const SETTLE_MS = 300;
const PODS = podsPath('default');

interface Load {
  readonly name: string;
  readonly types: { readonly accept: string; readonly contentType: string };
  readonly request: (n: number) => PlannedRequest;
}

const LOADS: readonly Load[] = [
  {
    name: 'create a Pod',
    types: { accept: PROTOBUF_CODEC.type, contentType: JSON_CODEC.type },
    request: (n) => ({ method: 'POST', path: PODS, body: podOf(n, { schedulerName: 'absent' }) }),
  },
  {
    name: "patch a Pod's status",
    types: { accept: PROTOBUF_CODEC.type, contentType: 'application/strategic-merge-patch+json' },
    request: (n) => ({ method: 'PATCH', path: `${PODS}/${nameOf(n)}/status`, body: podStatus(n) }),
  },
  {
    name: 'apply a custom resource',
    types: { accept: JSON_CODEC.type, contentType: 'application/apply-patch+yaml' },
    request: (n) => ({ method: 'PATCH', path: `${ROUTES}/${nameOf(n)}?fieldManager=bench`, body: routeOf(n) }),
  },
];

/** Measures writes on warm masters in turns: Kubernetes, and Keelson with each number of API-server processes. */
export async function measureSustained({ folder, scaled, record }: Run): Promise<void> {
  const kubernetes = await startSide('kubernetes', folder);
  const ours = await Promise.all(
    PROCESSES.map(async (processes) => {
      const options = { offset: processes, flags: [`--apiserver-workers=${processes}`] };
      return { processes, ...(await startSide('keelson', folder, options)) };
    }),
  );
  for (const { port } of [kubernetes, ...ours]) await send(CRDS, { port, method: 'POST', body: crdOf(0, 100) });
  await pause(NEW_CRD_MS);
  const [writes, warmUp] = [scaled(SIZES.writes), scaled(SIZES.warmUpRounds)];
  const rounds = warmUp + scaled(SIZES.rounds);
  for (let round = 0; round < rounds; round++) {
    const keep: Run['record'] = round < warmUp ? () => undefined : record;
    for (const load of LOADS) {
      const requests = Array.from({ length: writes }, (_, i) => load.request(round * writes + i));
      const theirs = await measureWrites(kubernetes, load, requests);
      for (const side of ours) {
        const name = withProcesses(load.name, side.processes);
        const { rate, all, ...threads } = await measureWrites(side, load, requests);
        keep({ name, unit: '/s', ours: rate, theirs: theirs.rate });
        keep({ name: name + CPU_SUFFIX, unit: 'µs', ours: all, theirs: theirs.all, ...threads });
      }
    }
  }
  const megabytes = ({ pids }: Side): readonly number[] => [usageOf(pids).residentBytes / 1e6];
  for (const side of ours) {
    const name = withProcesses(`memory with ${countText(rounds * writes)} Pods`, side.processes);
    record({ name, unit: 'MB', ours: megabytes(side), theirs: megabytes(kubernetes) });
    if (side.processes === 1) continue;
    const each = side.pids.flatMap(childrenOf).flatMap(childrenOf);
    record({
      name: 'memory of one of those processes',
      unit: 'MB',
      ours: each.map((pid) => ownUsageOf([pid]).residentBytes / 1e6),
    });
  }
}

/** Returns the rate, and the CPU time per write of all threads, of the busiest, and of the first program's main one. */
async function measureWrites({ port, pids }: Side, { name, types }: Load, requests: readonly PlannedRequest[]) {
  const waiting = requests.values();
  const open = () => ApiConnection.open({ ...TARGET, ...types, port });
  const connections = await Promise.all(Array.from({ length: SIZES.connections }, open));
  const work = async (connection: ApiConnection): Promise<void> => {
    for (const { method, path, body } of waiting) {
      const status = await new Promise<number>((onEnd) => connection.request(method, path, body, { onEnd }));
      assert.ok(status === 200 || status === 201, `${name} on port ${port}: status ${status}`);
    }
  };
  const [before, startMs] = [threadCpuSeconds(pids), performance.now()];
  await Promise.all(
    connections.flatMap((each) => Array.from({ length: SIZES.clients / SIZES.connections }, () => work(each))),
  );
  const rate = (1000 * requests.length) / (performance.now() - startMs);
  for (const connection of connections) connection.close();
  await pause(SETTLE_MS);
  const used = Array.from(threadCpuSeconds(pids), ([thread, seconds]) => ({
    isMember: thread.endsWith(`/task/${pids[0]}`),
    microseconds: (1e6 * (seconds - (before.get(thread) ?? 0))) / requests.length,
  }));
  const times = used.map(({ microseconds }) => microseconds);
  return {
    rate: [rate],
    all: [times.reduce((a, b) => a + b)],
    busiestThread: [Math.max(...times)],
    memberThread: used.filter(({ isMember }) => isMember).map(({ microseconds }) => microseconds),
  };
}
