import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { Agent, request } from 'node:https';
import { DEFAULT_SERVICE_NETWORK, parseServiceRanges } from '../../../apiserver/allocation/service-network.ts';
import type { IpRange } from '../../../apiserver/api/meta/ip.ts';
import { signingKey, verifyingKey } from '../../../apiserver/authn/token-keys.ts';
import { type ApiServer, type ApiServerOptions, startApiServer } from '../../../apiserver/server.ts';
import { historyOf } from '../../../history/in-store/serve.ts';
import { nodeRandom } from '../../../io/node/random.ts';
import { createCa, issueClient, issueServing } from '../../../pki/certificate.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { workloads } from '../../../workloads/workloads.ts';
import { MemoryKv } from './memory-kv.ts';

/** An API server response. `body` is the parsed JSON or, for a watch, the list of events. */
export interface Answer {
  readonly code: number;
  // biome-ignore lint/suspicious/noExplicitAny: tests look into answers freely.
  readonly body: any;
  /** The warnings that the server returned. */
  readonly warnings?: readonly string[];
}

/** Sends one request. A body that is not a string is sent as JSON. */
export type Send = (method: string, path: string, body?: unknown, headers?: Record<string, string>) => Promise<Answer>;

/** A complete API server, as `keelson apiserver` runs it, on an in-memory store. */
export interface WholeServer {
  readonly url: string;
  /** The administrator's certificate, for clients that a test opens itself. */
  readonly tls: { readonly ca: string; readonly key: string; readonly cert: string };
  readonly send: Send;
  readonly useAuthorizers: ApiServer['useAuthorizers'];
  close(): Promise<void>;
}

/**
 * `controllers` names the controllers to run, `simulatedNodes` gives their Pods nodes to run on, and `kv` is a store
 * shared with other servers. The ServiceAccount plugin requires service accounts that exist only if their controller
 * runs, so the plugin is off unless `admission` enables it.
 */
export async function startWholeServer(
  wanted: Partial<
    Pick<
      ApiServerOptions,
      | 'controllers'
      | 'extension'
      | 'controllersProcess'
      | 'host'
      | 'logger'
      | 'monitorsQuorum'
      | 'hasOwnMember'
      | 'keepsIdentityLease'
      | 'deference'
      | 'storeClock'
      | 'runtimeConfig'
      | 'kv'
      | 'otherStores'
      | 'admission'
      | 'tokenFile'
      | 'audit'
      | 'maxReads'
      | 'maxWrites'
      | 'proxyClient'
      | 'requestHeaders'
      | 'trustsFrontProxies'
      | 'anonymous'
      | 'allowPrivileged'
      | 'remoteIdentity'
      | 'authorizationModes'
      | 'tuning'
    > & { readonly simulatedNodes: number }
  > & { readonly ranges?: string; readonly waitsUntilReady?: boolean } = {},
): Promise<WholeServer> {
  const now = Date.now();
  const ca = createCa('test', now);
  const serving = issueServing(ca, { commonName: 'server' }, ['127.0.0.1'], now);
  const client = issueClient(ca, { commonName: 'admin', organizations: ['system:masters'] }, now);
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const signing = signingKey(privateKey.export({ type: 'pkcs8', format: 'pem' }).toString());
  const verifying = verifyingKey(publicKey.export({ type: 'spki', format: 'pem' }).toString());
  assert.ok(signing && verifying);
  const quiet = { info: () => undefined, warn: () => undefined, error: () => undefined };
  const server = await startApiServer({
    clock: machineClock,
    random: nodeRandom,
    identity: 'test',
    history: historyOf(),
    kv: wanted.kv ?? new MemoryKv(),
    otherStores: wanted.otherStores ?? [],
    storePrefix: '/registry',
    bindAddress: '127.0.0.1',
    port: 0,
    tls: { key: serving.keyPem, cert: serving.certificatePem, clientCa: ca.certificatePem },
    signingCa: ca,
    rootCaPem: ca.certificatePem,
    anonymous: wanted.anonymous ?? false,
    allowPrivileged: wanted.allowPrivileged ?? true,
    ...(wanted.remoteIdentity === undefined ? {} : { remoteIdentity: wanted.remoteIdentity }),
    serviceAccounts: {
      signing,
      verifying: [verifying],
      issuers: ['https://test'],
      apiAudiences: ['https://test'],
      maxTokenSeconds: 0,
    },
    authorizationModes: wanted.authorizationModes ?? ['RBAC'],
    admission: wanted.admission ?? { enable: [], disable: ['ServiceAccount'] },
    serviceNetwork: {
      // The default is that of the server that recorded the cases.
      ranges: parseServiceRanges(wanted.ranges ?? '10.96.0.0/16') as readonly IpRange[],
      nodePorts: DEFAULT_SERVICE_NETWORK.nodePorts,
    },
    ...(wanted.runtimeConfig === undefined ? {} : { runtimeConfig: wanted.runtimeConfig }),
    ...(wanted.audit === undefined ? {} : { audit: wanted.audit }),
    maxReads: wanted.maxReads ?? 400,
    maxWrites: wanted.maxWrites ?? 200,
    ...(wanted.tokenFile === undefined ? {} : { tokenFile: wanted.tokenFile }),
    ...(wanted.proxyClient === undefined ? {} : { proxyClient: wanted.proxyClient }),
    ...(wanted.requestHeaders === undefined ? {} : { requestHeaders: wanted.requestHeaders }),
    ...(wanted.trustsFrontProxies === undefined ? {} : { trustsFrontProxies: wanted.trustsFrontProxies }),
    ...(wanted.tuning === undefined ? {} : { tuning: wanted.tuning }),
    controllers: wanted.controllers ?? [],
    extension:
      wanted.extension ??
      workloads({ controllers: wanted.controllers ?? [], simulatedNodes: wanted.simulatedNodes ?? 0 }),
    controllersProcess: wanted.controllersProcess,
    host: wanted.host,
    logger: wanted.logger ?? quiet,
    monitorsQuorum: wanted.monitorsQuorum ?? false,
    hasOwnMember: wanted.hasOwnMember ?? false,
    keepsIdentityLease: wanted.keepsIdentityLease,
    deference: wanted.deference,
    storeClock: wanted.storeClock ?? machineClock,
  });
  if (wanted.waitsUntilReady !== false) await server.ready;
  const agent = new Agent({
    ca: ca.certificatePem,
    key: client.keyPem,
    cert: client.certificatePem,
    keepAlive: true,
  });
  return {
    url: server.url,
    useAuthorizers: server.useAuthorizers,
    tls: { ca: ca.certificatePem, key: client.keyPem, cert: client.certificatePem },
    send: (method, path, body, headers) => sendTo(server.url, agent, { method, path, body, headers }),
    close: async () => {
      agent.destroy();
      // Work in progress may wait for the server's timers, and a store in memory has no socket that keeps Node running.
      const keepAlive = setInterval(() => undefined, 1_000);
      await server.close().finally(() => clearInterval(keepAlive));
    },
  };
}

interface Sent {
  readonly method: string;
  readonly path: string;
  readonly body: unknown;
  readonly headers: Record<string, string> | undefined;
}

/** Sends one request to any API server. */
export const sendTo = (url: string, agent: Agent, { method, path, body, headers = {} }: Sent): Promise<Answer> =>
  new Promise((resolve, reject) => {
    const text = body === undefined ? '' : typeof body === 'string' ? body : JSON.stringify(body);
    const options = {
      method,
      agent,
      timeout: 30_000,
      headers: {
        // Node does not set Content-Length for the body of a DELETE.
        ...(text === ''
          ? {}
          : { 'content-type': 'application/json', 'content-length': String(Buffer.byteLength(text)) }),
        accept: 'application/json',
        ...headers,
      },
    };
    const sent = request(url + path, options, (response) => {
      const parts: Buffer[] = [];
      response.on('data', (part: Buffer) => parts.push(part));
      response.on('error', reject);
      response.on('end', () => {
        const answer = Buffer.concat(parts).toString('utf8');
        const { warning } = response.headers;
        const warnings = warning === undefined ? [] : warningTexts(String(warning));
        resolve({ code: response.statusCode ?? 0, body: read(answer), warnings });
      });
    });
    sent.on('error', reject);
    sent.on('timeout', () => sent.destroy(new Error(`${method} ${path}: no answer within 30 s`)));
    sent.end(text);
  });

/** Returns the messages in a `Warning` header: `299 - "…", 299 - "…"`. */
export const warningTexts = (header: string): readonly string[] =>
  [...header.matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g)].map(([, text = '']) => text.replace(/\\(.)/g, '$1'));

function read(answer: string): unknown {
  if (!answer.startsWith('{')) return answer;
  return answer.includes('}\n{')
    ? answer
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
    : JSON.parse(answer);
}
