// What write.ts and open.ts share. Both run in the namespaces of fixture.ts, with HOME as their working directory.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { sendOnce } from '../../../kube-client/connections.ts';
import { WAIT } from '../../kit/masters.ts';
import { output, type Running, run, start } from '../../kit/process.ts';

/** The folder that a fixture contains. */
export const HOME = '/run/keelson';
/** The flags that name the archive. */
export const BACKUP = [`--backup-url=file://${HOME}/archive`, `--backup-key-file=${HOME}/backup.key`];
/** The path of the test's namespace in the core group. */
export const CORE = '/api/v1/namespaces/kept';
/** The path of the custom resources. */
export const WIDGETS = '/apis/example.com/v1/namespaces/kept/widgets';
const DATA_DIR = `--data-dir=${HOME}/master`;

/** The CA, and a certificate with its key or a token. */
export interface Credentials {
  readonly ca: string;
  readonly cert?: string;
  readonly key?: string;
  readonly token?: string;
}

/** A fixture's `expected.json`: the state that the release's own master reported. */
export interface Expected {
  readonly writtenMs: number;
  /** The flags of the last start. They omit everything that the release stores. */
  readonly flags: readonly string[];
  /** The results of `readObject`, by path. */
  readonly objects: Readonly<Record<string, object>>;
  /** The result of `listKeys`. */
  readonly keys: readonly string[];
  readonly users: Readonly<Record<'admin' | 'alice' | 'robot', Credentials>>;
  readonly revoked: readonly Credentials[];
  readonly joinTokenId: string;
  readonly kubernetesMinor: string;
  /** The values given to `keelson config set`. */
  readonly settings: Readonly<Record<string, string>>;
  /** The record in `master.json`, after a recovery. */
  readonly generation?: object | undefined;
  /** Whether that recovery has paused the controllers. */
  readonly isPaused?: boolean;
}

/** Starts the master, and waits until it is ready. */
export async function startMaster(program: string, flags: readonly string[]): Promise<Running> {
  const master = start(process.execPath, [program, 'server', DATA_DIR, ...flags]);
  await master.waitFor(/The master m1 is ready/, WAIT.timeoutMs);
  return master;
}

/** Stops the master, which must succeed. */
export async function stopMaster(master: Running): Promise<void> {
  assert.equal(await master.stop('SIGTERM', WAIT.timeoutMs), 0, master.errors());
}

/** Runs a command for the master's directory, and returns its output. */
export function runCommand(program: string, args: readonly string[]): Promise<string> {
  return output(run(process.execPath, [program, ...args, DATA_DIR], WAIT));
}

/** Returns one of the master's certificates. */
export function readCredentials(name: string, ca = 'ca'): Credentials {
  const read = (file: string): string => readFileSync(`master/pki/${file}`, 'utf8');
  return { ca: read(`${ca}.crt`), cert: read(`${name}.crt`), key: read(`${name}.key`) };
}

/** Returns the status code of a user's GET request. */
export async function statusOf(user: Credentials, path: string): Promise<number> {
  return (await sendOnce(user, { url: `https://127.0.0.1:6443${path}`, timeoutMs: WAIT.timeoutMs })).status;
}

/** Sends a request as the administrator, which must succeed, and returns the parsed response. */
export async function send(method: string, path: string, body?: object) {
  const request = { url: `https://127.0.0.1:6443${path}`, method, body, timeoutMs: WAIT.timeoutMs };
  const { status, text } = await sendOnce(readCredentials('admin'), request);
  assert.ok(status < 300, `${method} ${path}: ${text}`);
  return JSON.parse(text);
}

/** Returns an object without the fields that its controllers may change. */
export async function readObject(path: string): Promise<object> {
  const { status: _, metadata, ...content } = await send('GET', path);
  const { name, uid, creationTimestamp, labels = {} } = metadata;
  return { ...content, metadata: { name, uid, creationTimestamp, labels } };
}

/** Returns the store's entries below a folder, with keys and values in base64. */
export async function readStore(
  folder: string,
): Promise<readonly Record<'key' | 'value' | 'create_revision', string>[]> {
  const body = { key: btoa(`${folder}/`), range_end: btoa(`${folder}0`) };
  const request = { url: 'https://127.0.0.1:2379/v3/kv/range', method: 'POST', body, timeoutMs: WAIT.timeoutMs };
  return JSON.parse((await sendOnce(readCredentials('store-client', 'store-ca'), request)).text).kvs;
}

/** Returns the key of every stored object, with the revision of its creation. */
export async function listKeys(): Promise<readonly string[]> {
  return (await readStore('/registry')).map((entry) => `${atob(entry.key)} ${entry.create_revision}`);
}

/** Returns the generation in the master's record. */
export function readGeneration(): object | undefined {
  return JSON.parse(readFileSync('master/master.json', 'utf8')).lineage?.generation;
}
