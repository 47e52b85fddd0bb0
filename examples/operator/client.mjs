// A minimal Kubernetes client: requests, an informer and leader election, as client-go provides them.
// It uses only the public API and KUBECONFIG, and knows nothing about Keelson.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

// Supports a kubeconfig with one cluster, and one user with an embedded certificate or a token.
const kubeconfig = readFileSync(process.env.KUBECONFIG, 'utf8');
const setting = (name) => new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1];
const pem = (name) => setting(`${name}-data`) && Buffer.from(setting(`${name}-data`), 'base64');
const agent = new Agent({
  keepAlive: true,
  ca: pem('certificate-authority'),
  cert: pem('client-certificate'),
  key: pem('client-key'),
});

const headers = { 'content-type': 'application/json' };
if (setting('token')) headers.authorization = `Bearer ${setting('token')}`;

function open(method, path, body, timeout) {
  return new Promise((resolve, reject) => {
    const options = { method, agent, timeout, headers };
    const sent = request(setting('server') + path, options, resolve);
    sent.on('timeout', () => sent.destroy(new Error(`${method} ${path}: timeout`)));
    sent.on('error', reject).end(body && JSON.stringify(body));
  });
}

/** Sends a request and returns the response's object. A GET or DELETE of a missing object returns undefined. */
export async function call(method, path, body) {
  const response = await open(method, path, body, 5000);
  const object = await json(response);
  if (response.statusCode < 300) return object;
  if (response.statusCode === 404 && (method === 'GET' || method === 'DELETE')) return undefined;
  throw new Error(`${method} ${path}: ${response.statusCode} ${object.message}`);
}

/**
 * Keeps a cache of the objects at `path`, by name, and returns it. Calls `onChange` for each change, `onVanished` for
 * an object that was deleted while no watch was open, and `onExpired` when a watch ends with 410 Gone.
 */
export function informer(path, { onChange, onVanished = onChange, onExpired = () => {} }) {
  const cache = new Map();

  async function list(query) {
    const { items, metadata } = await call('GET', path + query);
    const before = new Map(cache);
    cache.clear();
    for (const object of items) cache.set(object.metadata.name, object);
    for (const [name, object] of before) if (!cache.has(name)) onVanished(object);
    for (const object of items) onChange(object);
    return metadata.resourceVersion;
  }

  /** Returns the version from which to continue, or undefined if it has expired. */
  async function watch(version) {
    const response = await open('GET', `${path}?watch=true&resourceVersion=${version}`, undefined, 300_000);
    for await (const line of createInterface({ input: response })) {
      const { type, object } = JSON.parse(line);
      if (response.statusCode === 410 || object?.code === 410) return undefined;
      if (response.statusCode !== 200 || type === 'ERROR') throw new Error(`watch ${path}: ${line}`);
      if (type === 'DELETED') cache.delete(object.metadata.name);
      else cache.set(object.metadata.name, object);
      version = object.metadata.resourceVersion;
      onChange(object);
    }
    return version;
  }

  async function listAndWatch(query) {
    let version = await list(query);
    while (version !== undefined) version = await watch(version);
  }

  (async () => {
    // As in client-go, the first list accepts data of any age.
    for (let query = '?resourceVersion=0'; ; query = '') {
      await listAndWatch(query).then(onExpired, (error) => console.error(error.message));
      await sleep(100);
    }
  })();
  return cache;
}

/** Competes for a Lease and calls `onElected` on winning it. Returns a function that reports whether it is held. */
export function elect(name, onElected) {
  const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
  const identity = randomUUID();
  const leaseDurationSeconds = 10;
  let heldUntil = 0;
  let seen = { version: undefined, at: 0 };

  async function acquireOrRenew() {
    const lease = await call('GET', `${leases}/${name}`);
    const now = performance.now();
    if (lease?.metadata.resourceVersion !== seen.version) seen = { version: lease?.metadata.resourceVersion, at: now };
    const holder = lease?.spec.holderIdentity;
    if (holder && holder !== identity && now < seen.at + leaseDurationSeconds * 1000) return;
    const renewTime = new Date().toISOString().replace('Z', '000Z');
    const spec = { holderIdentity: identity, leaseDurationSeconds, renewTime };
    if (lease) await call('PUT', `${leases}/${name}`, { ...lease, spec });
    else await call('POST', leases, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec });
    const wasHeld = performance.now() < heldUntil;
    // Stop acting a second before another replica may take over.
    heldUntil = now + (leaseDurationSeconds - 1) * 1000;
    if (!wasHeld) onElected();
  }

  (async () => {
    for (;;) {
      await acquireOrRenew().catch((error) => console.error(error.message));
      await sleep(1000);
    }
  })();
  return () => performance.now() < heldUntil;
}
