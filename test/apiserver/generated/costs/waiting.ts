import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { crc32 } from 'node:zlib';
import { Prng } from '../../../../base/prng.ts';
import { familyOf } from '../../../kit/gauge.ts';
import { Connection, type Reply, type Request } from '../../../kit/raw-connection.ts';
import { bodyLoads } from './body-loads.ts';
import { type Cluster, type Options, withCluster } from './cluster.ts';
import { cpuMs } from './cpu-time.ts';
import { extensionLoads } from './extension-loads.ts';
import type { Load, Scene } from './load.ts';
import type { Probe, Waits } from './probes.ts';
import { REQUEST_LOADS } from './request-loads.ts';

/** The longest wait of a small request, in CPU time of its API server's main thread. */
export const BOUND_MS = 500;
/**
 * The connections repeat the requests until the server has worked for `cpuMs`, and in a run with a bound for at least
 * `leastMs`.
 */
const FLOOD = { leastMs: 3000, cpuMs: 1000, mostMs: 12_000 };
const LEAST_ITEMS = 100;
const LOADS_OF_CLASS = 3;
const KUBELETS = [0, 1, 2, 3, 4, 5].map((i) => `kubelet-${i}`);
/** The rejections after which a smaller request may cost more. */
const TOO_LARGE = /too (large|long|many|complex)|exceed|limit|more than|at most/i;

/** Sends each class of load to one of the masters, and returns the findings: waits beyond the bound, and failures. */
export function runWaiting(
  { seed, share, pattern, masters, connections, log }: Options,
  boundMs = BOUND_MS,
): Promise<readonly string[]> {
  const setup = { ...masters, users: KUBELETS.map((name) => `system:node:${name}`) };
  return withCluster(
    () => setup,
    async (cluster, findings) => {
      const classes = Object.entries({
        ...(await bodyLoads(cluster)),
        ...(await extensionLoads(cluster)),
        ...REQUEST_LOADS,
      }).filter(([title]) => pattern.test(title));
      assert.ok(classes.length > 0, `no class of load matches ${pattern}`);
      const worker = new Worker(new URL('probes.js', import.meta.url), { workerData: await probesOf(cluster) });
      const failed = once(worker, 'exit').then(() => Promise.reject(new Error('the probes have ended')));
      failed.catch(() => undefined);
      const takeWaits = async (): Promise<Waits> => {
        worker.postMessage('');
        return (await Promise.race([failed, once(worker, 'message')]))[0];
      };
      const summary: string[] = [];
      let count = 0;
      try {
        for (const [title, generate] of classes) {
          let longestMs = 0;
          for (let i = 0; i < LOADS_OF_CLASS * share; i++) {
            const random = new Prng(crc32(`${title} ${i}`, seed));
            const load = generate(random);
            await play(
              load,
              {
                count: connections,
                leastMs: Number.isFinite(boundMs) ? FLOOD.leastMs : 0,
                cluster,
                random,
                namespace: `load-${random.uint32()}`,
              },
              async (phase) => {
                const waits = await takeWaits();
                const line = `${title}: ${load.user}: ${load.title}, ${phase}: ${waits.longestMs} ms (${waits.longest})`;
                log(line);
                if (waits.longestMs > boundMs) findings.push(line);
                if (waits.failures.length > 0)
                  findings.push(`${line}: ${waits.failures.length} failed: ${waits.failures[0]}`);
                longestMs = Math.max(longestMs, waits.longestMs);
                count += waits.count;
              },
            );
          }
          summary.push(`${String(longestMs).padStart(6)} ms  ${title}`);
        }
      } finally {
        log([`the longest waits of ${count} small requests:`, ...summary].join('\n'));
        await worker.terminate();
      }
    },
  );
}

const apiServerOf = ({ masters }: Pick<Cluster, 'masters'>, master: number): number =>
  familyOf(masters.servers[master]?.process.pid ?? 0)[1] ?? 0;

/** Each master has a kubelet and an administrator that keep their connections, and two that do not. */
async function probesOf({ masters, stage, endpoint }: Cluster): Promise<readonly Probe[]> {
  const probes: Probe[] = [];
  for (const [i, node] of KUBELETS.slice(0, 2 * masters.servers.length).entries()) {
    const [master, isReconnecting] = [i >> 1, i % 2 === 1];
    for (const path of ['/api/v1/nodes', '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'])
      await stage.insist('POST', path, { metadata: { name: node } });
    const pid = apiServerOf({ masters }, master);
    const where = `${isReconnecting ? 'reconnecting to' : 'at'} m${master}`;
    probes.push(
      { title: `kubelet ${where}`, endpoint: endpoint(master, `system:node:${node}`, 'h2'), pid, node, isReconnecting },
      { title: `administrator ${where}`, endpoint: endpoint(master, 'admin', 'https'), pid, isReconnecting },
    );
  }
  return probes;
}

/** Prepares a load on one connection, repeats its requests on `count`, and deletes its objects. */
async function play(
  load: Load,
  {
    count,
    leastMs,
    ...scene
  }: Pick<Scene, 'cluster' | 'random' | 'namespace'> & Readonly<Record<'count' | 'leastMs', number>>,
  judge: (phase: string) => Promise<void>,
): Promise<void> {
  const { cluster, random, namespace } = scene;
  const master = random.between(0, 2) % cluster.masters.servers.length;
  const endpoint = cluster.endpoint(master, load.user, 'https');
  const first = new Connection(endpoint);
  const many = Array.from(
    { length: count > 1 ? count : 0 },
    (_, i) => new Connection({ ...endpoint, protocol: i % 2 === 0 ? 'h2' : 'https' }),
  );
  const sent: { readonly request: Request; readonly code: number; readonly durationMs: number }[] = [];
  const send = async (request: Request, connection = first): Promise<Reply> => {
    const startMs = performance.now();
    const reply = await connection.send(request);
    sent.push({ request, code: reply.code, durationMs: performance.now() - startMs });
    return reply;
  };
  const takeSent = (): string => {
    const all = sent.splice(0).sort((a, b) => b.durationMs - a.durationMs);
    const { method = 'GET', path = '', body = '', headers = {} } = all[0]?.request ?? {};
    const slowest = `${method} ${headers['content-type'] ?? headers['accept'] ?? ''} of ${path.length + body.length} bytes`;
    return `${all.length} responses (${[...new Set(all.map(({ code }) => code))].sort().join(' ')}), slowest ${slowest}`;
  };
  let isOver = false;
  await cluster.stage.insist('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  await cluster.stage.insist('GET', `/api/v1/namespaces/${namespace}/serviceaccounts/default`);
  try {
    const requests = await load.prepare({
      ...scene,
      endpoint,
      send,
      largest: (most, build) => largest(most, build, send),
    });
    await judge(`one connection to m${master}, ${takeSent()}`);
    // Neighbours differ in their protocol, and send the same request.
    for (const [i, connection] of many.entries())
      void (async () => {
        while (!isOver) await send(requests[(i >> 1) % requests.length] as Request, connection);
      })();
    const pid = apiServerOf(cluster, master);
    const [startMs, startCpuMs] = [Date.now(), cpuMs(pid)];
    while (count > 1 && Date.now() - startMs < (cpuMs(pid) - startCpuMs < FLOOD.cpuMs ? FLOOD.mostMs : leastMs))
      await delay(100);
  } finally {
    isOver = true;
    for (const connection of [first, ...many]) connection.close();
  }
  const flood = `${count} connections, ${takeSent()}`;
  await cluster.stage.clear(namespace, []);
  await judge(count > 1 ? flood : 'deletion');
}

async function largest(
  most: number,
  build: (count: number) => Request,
  send: Scene['send'],
): Promise<readonly Request[]> {
  let validated: Request | undefined;
  for (let count = most; ; ) {
    const request = build(count);
    const { code, text } = await send(request);
    if (code === 422) validated ??= request;
    const isTooLarge = [0, 413, 414, 431].includes(code) || (code >= 400 && TOO_LARGE.test(text.slice(0, 600)));
    if (!isTooLarge || count < LEAST_ITEMS) return [validated ?? request, request];
    // The costliest request is just below a limit, which the rejection often names.
    const named = Number(/\d{3,}/.exec(text.replace(/"code":\d+/, '').slice(0, 300))?.[0]);
    count = Math.floor(named < count && named > LEAST_ITEMS ? named * 0.98 : count * (code === 422 ? 0.5 : 0.7));
  }
}
