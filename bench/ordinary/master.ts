import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { LOOPBACK } from '../../test/kit/hosts.ts';
import { ADMIN_TOKEN, type KubeMaster, startKubeMaster, tokenFlag, writeTokens } from '../../test/kit/kubernetes.ts';
import { Machine } from '../../test/kit/masters.ts';
import type { Running } from '../../test/kit/process.ts';
import { eventually } from '../../test/kit/wait.ts';
import { CACHED_MS } from '../cluster/measure.ts';
import type { Method } from '../kube/api-connection.ts';
import { JSON_CODEC } from '../kube/codecs.ts';
import type { SideName } from '../kube/servers.ts';

/** The address that the master advertises. The network namespace must have it. */
export const ADVERTISED = '192.0.2.10';
/** The master has a network namespace to itself, and so uses the default ports. */
export const TARGET = { host: '127.0.0.1', port: 6443, token: ADMIN_TOKEN };
const urlOf = (port = TARGET.port): string => `https://${TARGET.host}:${port}`;
const DEFAULT_ACCOUNT = '/api/v1/namespaces/default/serviceaccounts/default';
const WAIT = { timeoutMs: 120_000, everyMs: 50 };

/** Starts a master with default settings, and returns its programs when its controllers work. */
export async function startMaster(
  side: SideName,
  folder: string,
  { port = TARGET.port, flags: further = [] }: { readonly port?: number; readonly flags?: readonly string[] } = {},
): Promise<readonly Running[]> {
  writeTokens(folder);
  const dataDir = join(folder, 'data');
  const flags = [`--advertise-address=${ADVERTISED}`, ...further];
  const programs: Running[] = [];
  if (side === 'keelson') {
    const own = [tokenFlag(folder), `--secure-port=${port}`, ...flags];
    programs.push(
      new Machine(LOOPBACK, { folder, dataDir, flags: own, env: PROCESS_SETTINGS }).launch(['server', '--init']),
    );
  } else {
    const master: KubeMaster = {
      folder,
      port,
      bindAddress: '0.0.0.0',
      storeUrls: ['http://127.0.0.1:2379'],
      // The first start is measured, so kube-apiserver does not wait for etcd.
      member: { flags: [`--data-dir=${dataDir}`] },
      flags: [...flags, '--authorization-mode=Node,RBAC'],
      components: {},
      wait: WAIT,
    };
    await startKubeMaster(master, programs);
  }
  const about = (): string => programs.map((program) => program.errors().slice(-1000)).join('\n');
  await eventually(DEFAULT_ACCOUNT, () => send(DEFAULT_ACCOUNT, { port }), { ...WAIT, about });
  return programs;
}

/** A master that runs beside others. */
export interface Side {
  readonly name: SideName;
  readonly port: number;
  readonly pids: readonly number[];
}

/**
 * Starts a master beside others, in a new folder below `parent`. Kubernetes has the default ports. Each master of
 * Keelson needs its own `offset` above 0, which is added to its ports.
 */
export async function startSide(
  name: SideName,
  parent: string,
  {
    offset = name === 'keelson' ? 1 : 0,
    flags = [],
  }: { readonly offset?: number; readonly flags?: readonly string[] } = {},
): Promise<Side> {
  const [folder, port] = [await mkdtemp(join(parent, 'side-')), TARGET.port + offset];
  const urls = [
    `--listen-client-urls=https://0.0.0.0:${3000 + offset}`,
    `--listen-peer-urls=https://0.0.0.0:${4000 + offset}`,
  ];
  const programs = await startMaster(name, folder, { port, flags: name === 'keelson' ? [...flags, ...urls] : flags });
  return { name, port, pids: programs.map(({ pid }) => pid) };
}

/** Runs another master of Keelson, so that the measured one finds its code caches whatever ran before. */
export async function writeMasterCaches(folder: string): Promise<void> {
  const programs = await startMaster('keelson', await mkdtemp(join(folder, 'earlier-')));
  await pause(CACHED_MS);
  await disconnect();
  for (const program of programs) await program.stop();
}

/** A request. The default is a GET of JSON. */
export interface Call {
  readonly port?: number;
  readonly method?: Method;
  /** The media type of the body and of the response. */
  readonly type?: string;
  readonly encoding?: 'gzip' | 'identity';
  readonly body?: Buffer;
  /** Ends a watch after the piece for which it returns true. */
  readonly isLast?: (piece: Buffer) => boolean;
}

const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });

/** Returns the pieces of a response as they arrived. Rejects unless the request succeeds. */
export async function send(path: string, call: Call = {}): Promise<readonly Buffer[]> {
  const { method = 'GET', type = JSON_CODEC.type, encoding = 'identity', body, isLast } = call;
  const headers = {
    authorization: `Bearer ${ADMIN_TOKEN}`,
    accept: type,
    'accept-encoding': encoding,
    ...(body && { 'content-type': type }),
  };
  const [response] = (await once(
    request(urlOf(call.port) + path, { method, headers, agent }).end(body),
    'response',
  )) as [IncomingMessage];
  const pieces: Buffer[] = [];
  for await (const piece of response) {
    pieces.push(piece);
    if (isLast?.(piece)) break;
  }
  if (response.statusCode === 200 || response.statusCode === 201) return pieces;
  throw new Error(`${method} ${path}: ${response.statusCode} ${Buffer.concat(pieces)}`);
}

/** Closes the connections before a pause, so that no request meets one that the server is just closing. */
export async function disconnect(): Promise<void> {
  await nextTurn(); // the connection of the last response returns to the pool
  agent.destroy();
}
