import type { ProgressClient, ProgressKind, ProgressLease } from '../../checkers/progress.ts';
import { watchLines } from '../../kubernetes/watch.ts';
import { AddressClient, type Origin, RETRY_MS } from './client.ts';

/** A lease of the store, or with no `id` the readiness of a Node. */
export type HeldLease = { -readonly [K in keyof ProgressLease]: ProgressLease[K] } & { readonly id?: bigint };

type Workload = (client: AddressClient, leases: HeldLease[]) => Promise<void>;

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
const PAUSE_MS = 500;
const KEPT = { ttlSeconds: 20, renewMs: 3000 };
const ABANDONED = { ttlSeconds: 5, grantMs: 2000 };
/** Source: --node-monitor-grace-period and the kubelet's interval. */
const NODE = { graceMs: 50_000, heartbeatMs: 10_000 };

const WORKLOADS: readonly (readonly [ProgressKind, Workload])[] = [
  ['write', write],
  ['read', read],
  ['watch', watch],
  ['lease', keepLease],
  ['lease', abandonLeases],
  ['controller', deleteAccounts],
];

/** Starts clients of every kind, which add their leases to `leases`. */
export function startClients(origin: Origin, leases: HeldLease[]): readonly ProgressClient[] {
  // Its pauses are too long for the bound, so only the Node's fate is checked.
  void keepNode(new AddressClient('lease', origin), leases);
  return WORKLOADS.map(([kind, run]) => {
    const client = new AddressClient(kind, origin);
    void run(client, leases);
    return client;
  });
}

async function write(client: AddressClient): Promise<void> {
  const { name } = client;
  await client.send('POST', CONFIG_MAPS, { metadata: { name } });
  await client.repeat(PAUSE_MS, async (startMs) => {
    const { status } = await client.send('PATCH', `${CONFIG_MAPS}/${name}`, { data: { sentMs: `${startMs}` } });
    return status === 200;
  });
}

function read(client: AddressClient): Promise<void> {
  return client.repeat(PAUSE_MS, async () => (await client.send('GET', CONFIG_MAPS)).status === 200);
}

/** Resumes a watch whenever it ends. A silent one is kept for longer than the run. */
function watch(client: AddressClient): Promise<void> {
  const { address, world } = client.origin;
  let version = 0;
  return client.repeat(PAUSE_MS, async () => {
    const { url, signal } = await client.dial();
    const path = `${CONFIG_MAPS}?watch=1&resourceVersion=${version}`;
    const call = { method: 'GET', url: url + path, signal, timeoutMs: 2 * world.plan.durationMs };
    const end = await watchLines(
      {
        query: {},
        onMessage: (message) => {
          if (message.type !== 'event') return;
          version = message.object.resourceVersion;
          client.record(Number(message.object.data['sentMs'] ?? 0));
        },
      },
      (onLine) => address.transport.lines(call, onLine),
    );
    if (end.type === 'refused' && end.status.code === 410) version = 0;
    return false;
  });
}

async function keepLease(client: AddressClient, leases: HeldLease[]): Promise<void> {
  const lease = await grant(client, KEPT.ttlSeconds);
  if (lease === undefined) return;
  leases.push(lease);
  await client.repeat(KEPT.renewMs, async (startMs) => {
    const response = await client.call((kv) => kv.leaseKeepAlive(lease.id));
    if (response !== undefined && response.TTL > 0) lease.renewedMs = startMs;
    return response !== undefined;
  });
}

function abandonLeases(client: AddressClient, leases: HeldLease[]): Promise<void> {
  return client.repeat(ABANDONED.grantMs, async () => {
    const lease = await grant(client, ABANDONED.ttlSeconds);
    if (lease !== undefined) leases.push({ ...lease, isAbandoned: true });
    return lease !== undefined;
  });
}

async function grant(client: AddressClient, TTL: number): Promise<Required<HeldLease> | undefined> {
  const renewedMs = client.nowMs;
  const id = (await client.call((kv) => kv.leaseGrant({ ID: 0n, TTL })))?.ID;
  if (id === undefined) return undefined;
  return { id, name: id.toString(16), ttlMs: TTL * 1000, renewedMs, isAbandoned: false, goneMs: undefined };
}

/** Deletes a default ServiceAccount, and waits for the controller to create it again. */
async function deleteAccounts(client: AddressClient): Promise<void> {
  const { name, origin } = client;
  const path = `/api/v1/namespaces/${name}/serviceaccounts/default`;
  await client.send('POST', '/api/v1/namespaces', { metadata: { name } });
  await client.repeat(2 * PAUSE_MS, async () => {
    if ((await client.send('DELETE', path)).status !== 200) return false;
    do await origin.world.clock.sleep(RETRY_MS);
    while ((await client.send('GET', path)).status !== 200);
    return true;
  });
}

/** Sends a Node's heartbeats. A Node that is marked as unknown counts as an expired lease. */
async function keepNode(client: AddressClient, leases: HeldLease[]): Promise<void> {
  const { name, nowMs: renewedMs, origin } = client;
  const path = `/api/v1/nodes/${name}/status`;
  const node: HeldLease = {
    name: `of Node ${name}`,
    ttlMs: NODE.graceMs,
    renewedMs,
    isAbandoned: false,
    goneMs: undefined,
  };
  leases.push(node);
  await client.send('POST', '/api/v1/nodes', { metadata: { name } });
  await client.repeat(NODE.heartbeatMs, async (startMs) => {
    if ((await client.send('GET', path)).body.includes('NodeStatusUnknown')) node.goneMs ??= client.nowMs;
    const lastHeartbeatTime = new Date(origin.world.clock.wallMs()).toISOString();
    const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime }];
    const { status } = await client.send('PATCH', path, { status: { conditions } });
    if (status === 200) node.renewedMs = startMs;
    return status === 200;
  });
}
