import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import { readClientTls } from '../../config/files.ts';
import type { Given } from '../../config/flag.ts';
import { isInImage } from '../../config/member/image-sources.ts';
import { CREDENTIAL_FLAGS } from '../../config/snapshot-flags.ts';
import { EXIT, UsageError } from '../../config/usage-error.ts';
import { type Flags, parseFlags } from '../../config/values.ts';
import { connectKvClient, type KvClientOptions } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { statusOf } from '../../etcd-client/status.ts';
import { AlarmAction, AlarmType, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { type HealthFlags, parseArguments } from './arguments.ts';
import { findOwnMember } from './own-member.ts';

const FLAGS = {
  ...CREDENTIAL_FLAGS,
  endpoints: { type: 'list', value: 'URLS', help: 'client URLs of the members', default: '127.0.0.1:2379' },
  cluster: { type: 'switch', help: 'check all members of the cluster' },
  password: { type: 'text', secret: true, help: 'the password, if --user has only a name' },
  'insecure-transport': { type: 'switch', help: 'use no TLS for endpoints without a scheme', default: 'true' },
  'dial-timeout': { type: 'duration', help: 'time to connect', default: '2s' },
  'command-timeout': { type: 'duration', help: 'time to respond, once connected', default: '5s' },
} as const;

const OPTIONS: HealthFlags = Object.fromEntries(
  Object.entries(FLAGS).map(([name, { type }]) => [name, { type: type === 'switch' ? 'boolean' : 'string' }]),
);
const USAGE = `this is Keelson's health check, which has only "endpoint health" with --${Object.keys(FLAGS).join(', --')}; for anything else, use etcd's etcdctl`;

/**
 * Runs `etcdctl endpoint health`, and returns the exit code. Each flag also is an ETCDCTL_ variable. Errors: UsageError.
 */
export async function runEtcdctl(args: readonly string[], environment: NodeJS.ProcessEnv): Promise<number> {
  const { given, words } = parseArguments(args, { options: OPTIONS, usage: USAGE });
  if (words.join(' ') !== 'endpoint health') throw new UsageError(USAGE);
  const variables = Object.keys(FLAGS).flatMap((name) => {
    const text = environment[`ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`];
    return text ? [[name, text] as const] : [];
  });
  const flags = parseFlags(FLAGS, withOwnMember(new Map([...variables, ...given]), environment));
  const options = clientOptions(flags);
  const timeoutMs = flags.get('dial-timeout') + flags.get('command-timeout');
  const endpoints = flags.get('cluster') ? await listEndpoints(options, timeoutMs) : options.endpoints;
  const results = await Promise.all(endpoints.map((url) => report({ ...options, endpoints: [url] }, timeoutMs)));
  if (results.length > 0 && results.every(Boolean)) return EXIT.ok;
  process.stderr.write('Error: unhealthy cluster\n');
  return EXIT.failure;
}

/** In the image, a check without endpoints is for the container's member, whose settings provide the defaults. */
function withOwnMember(given: Given, environment: NodeJS.ProcessEnv): Given {
  if (!isInImage(environment) || given.has('endpoints')) return given;
  const { flags, extra } = findOwnMember(environment);
  const chosen = new Map([...parseArguments(extra, { options: OPTIONS, usage: USAGE }).given, ...given]);
  const isOverruled = (name: string): boolean =>
    name === 'insecure-skip-tls-verify' ? chosen.has('cacert') : name === 'user' && chosen.has('password');
  return new Map([...[...flags].filter(([name]) => !isOverruled(name)), ...chosen]);
}

function clientOptions(flags: Flags<typeof FLAGS>): KvClientOptions {
  const endpoints = flags.get('endpoints');
  if (endpoints.length === 0) throw new UsageError('--endpoints must not be empty');
  if (flags.has('cert') !== flags.has('key')) throw new UsageError('--cert and --key must be specified together');
  const files = readClientTls(flags, { ca: 'cacert', cert: 'cert', key: 'key' });
  const insecureSkipVerify = flags.get('insecure-skip-tls-verify');
  const hasTls = Object.keys(files).length > 0 || insecureSkipVerify || !flags.get('insecure-transport');
  return {
    endpoints,
    ...(hasTls && { tls: { ...files, insecureSkipVerify } }),
    ...(flags.has('user') && { user: userOf(flags) }),
  };
}

function userOf(flags: Flags<typeof FLAGS>): { readonly username: string; readonly password: string } {
  if (flags.has('password')) return { username: flags.get('user'), password: flags.get('password') };
  const [, username, password] = /^([^:]+):(.*)$/s.exec(flags.get('user')) ?? [];
  if (username === undefined || password === undefined)
    throw new UsageError('--user must be NAME:PASSWORD, or come with --password');
  return { username, password };
}

async function listEndpoints(options: KvClientOptions, timeoutMs: number): Promise<readonly string[]> {
  const { members } = await withClient(options, (kv) => kv.memberList({ linearizable: false }, { timeoutMs }));
  return members.flatMap(({ clientURLs }) => clientURLs);
}

/** Prints the state of one endpoint in etcdctl's words, which scripts search for, and reports whether it is healthy. */
async function report(options: KvClientOptions, timeoutMs: number): Promise<boolean> {
  const startMs = performance.now();
  try {
    await withClient(options, (kv) => assertHealthy(kv, timeoutMs));
    const took = `${(performance.now() - startMs).toFixed(3)}ms`;
    process.stdout.write(`${options.endpoints[0]} is healthy: successfully committed proposal: took = ${took}\n`);
    return true;
  } catch (error) {
    // etcd's text for a failed connection would hide its cause, such as a closed port or a rejected certificate.
    const hasStatus = error instanceof StoreError && error.code !== 'TIMEOUT_CONNECTION_LOST';
    const reason = hasStatus ? statusOf(error).text : messageOf(error);
    process.stderr.write(`${options.endpoints[0]} is unhealthy: failed to commit proposal: ${reason}\n`);
    return false;
  }
}

/** A member is healthy if it serves a linearizable read, even by denying it, and there is no alarm. */
async function assertHealthy(kv: KvClient, timeoutMs: number): Promise<void> {
  await kv.range({ ...EMPTY_RANGE_REQUEST, key: 'health' }, { timeoutMs }).catch((error: unknown) => {
    if (!(error instanceof StoreError && error.code === 'AUTH_PERMISSION_DENIED')) throw error;
  });
  const { alarms } = await kv.alarm({ action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE }, { timeoutMs });
  const names = alarms.map(({ alarm }) => (alarm === AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE'));
  if (names.length > 0) throw new Error(`Active Alarm(s): ${names.join(' ')}`);
}

async function withClient<T>(options: KvClientOptions, use: (kv: KvClient) => Promise<T>): Promise<T> {
  const kv = connectKvClient(options);
  try {
    return await use(kv);
  } finally {
    await kv.close();
  }
}
