import { accessSync, constants, mkdirSync, rmdirSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, resolve } from 'node:path';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';
import type { MemberOptions } from '../../config/member/options.ts';
import { UsageError } from '../../config/usage-error.ts';

/** An address that a process is about to listen on, and the flag that names it. */
export interface ListenAddress {
  readonly flag: string;
  readonly host: string;
  readonly port: number;
}

const SYSTEM = { bindOnce, checkDirectory };

/** Checks the system's requirements before anything is written. Errors: UsageError. */
export async function checkMember(options: MemberOptions): Promise<void> {
  const { config } = options;
  await assertCanListen([
    ...addressesOf('listen-client-urls', options.listenClientUrls),
    ...addressesOf('listen-client-http-urls', options.listenHttpUrls),
    ...addressesOf('listen-metrics-urls', options.listenMetricsUrls),
    ...addressesOf(
      'listen-peer-urls',
      config.listenPeerAddresses.map((address) => `http://${address}`),
    ),
  ]);
  checkDirectory('data-dir', config.dataDir);
  if (config.walDir !== undefined) checkDirectory('wal-dir', config.walDir);
}

/** Like `checkMember`, for an API server. */
export async function checkApiServer(
  { bindAddress, port, certDir }: ApiServerSettings,
  system = SYSTEM,
): Promise<void> {
  const flag = (await system.bindOnce(bindAddress, 0)) === undefined ? 'secure-port' : 'bind-address';
  await assertCanListen([{ flag, host: bindAddress, port }], system);
  system.checkDirectory('cert-dir', certDir);
}

/** Returns the addresses of the URLs that a flag names. */
export function addressesOf(flag: string, urls: readonly string[]): readonly ListenAddress[] {
  const ofNetwork = urls.filter((url) => !url.startsWith('unix:'));
  return ofNetwork.map((url) => {
    const { hostname, port, protocol } = new URL(url);
    return {
      flag,
      host: hostname.replace(/^\[|\]$/g, ''),
      port: port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port),
    };
  });
}

/**
 * Binds and releases every address, so that a port in use or a wrong address is reported before anything is written.
 * One flag may use an address for several protocols; a conflict between two flags is detected when the server listens.
 * Errors: UsageError that names the flag.
 */
export async function assertCanListen(addresses: readonly ListenAddress[], system = SYSTEM): Promise<void> {
  const seen = new Set<string>();
  for (const address of addresses) {
    const name = `${address.host}:${address.port}`;
    if (seen.has(name)) continue;
    seen.add(name);
    const code = await system.bindOnce(address.host, address.port);
    if (code !== undefined) throw new UsageError(listenError(address, code), { isTransient: true });
  }
}

/** Returns undefined if the address is free, and the system's error code otherwise. */
export function bindOnce(host: string, port: number): Promise<string | undefined> {
  return new Promise((done) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => done(error.code ?? error.message));
    server.listen(port, host, () => server.close(() => done(undefined)));
  });
}

function listenError({ flag, host, port }: ListenAddress, code: string): string {
  const at = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  switch (code) {
    case 'EADDRINUSE':
      return `--${flag}: port ${port} is in use: another process listens on ${at}; stop it, or choose another port`;
    case 'EADDRNOTAVAIL':
      return `--${flag}: cannot listen on ${at}: ${host} is not an address of this machine`;
    case 'EACCES':
      return `--${flag}: cannot listen on ${at}: this user may not use port ${port} (permission denied)`;
    default:
      return `--${flag}: cannot listen on ${at}: ${code}`;
  }
}

/**
 * Checks that a directory that a flag names can be written or created. Errors: UsageError that names the flag.
 * It removes the directories that it created: the member that uses them makes them durable.
 */
export function checkDirectory(flag: string, path: string): void {
  const full = resolve(path);
  const made: string[] = [];
  try {
    makeWithParents(full, made);
    if (!statSync(full).isDirectory()) throw Object.assign(new Error(), { code: 'ENOTDIR' });
    accessSync(full, constants.W_OK | constants.X_OK);
  } catch (error) {
    throw new UsageError(`--${flag}: cannot use ${full} as a directory: ${reasonOf(error)}`, { isTransient: true });
  } finally {
    removeEmpty(made);
  }
}

/** Members that start concurrently may remove a shared parent directory, which must then be created again. */
const MAX_TRIES = 20;

/** Creates each directory separately: with `recursive`, Node 20 hangs if a file system such as /proc returns ENOENT. */
function makeWithParents(path: string, made: string[]): void {
  for (let tries = 1; ; tries++) {
    try {
      makeMissing(path, made);
      return;
    } catch (error) {
      const isParentGone = (error as NodeJS.ErrnoException).code === 'ENOENT';
      if (!isParentGone || tries === MAX_TRIES) throw error;
    }
  }
}

function makeMissing(path: string, made: string[]): void {
  const missing: string[] = [];
  for (let at = path; !exists(at); at = dirname(at)) missing.push(at);
  for (const each of missing.reverse()) {
    try {
      mkdirSync(each, { mode: 0o700 });
      made.unshift(each);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error; // another process created it first
    }
  }
}

function removeEmpty(directories: readonly string[]): void {
  try {
    for (const each of directories) rmdirSync(each);
  } catch {
    // Another process uses it already.
  }
}

function exists(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}

function reasonOf(error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code ?? 'unknown error';
  const words: Readonly<Record<string, string>> = {
    EACCES: `permission denied for the user ${process.getuid?.() ?? 'of this process'}`,
    EPERM: 'permission denied',
    ENOTDIR: 'a file is in its place',
    EROFS: 'the file system is read-only',
    ENOSPC: 'the disk is full',
    ENOENT: 'it cannot be created there',
  };
  return words[code] ?? code;
}
