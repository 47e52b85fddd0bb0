import { counted } from '../base/counted.ts';
import { shell } from '../base/shell-word.ts';
import { invalidValue } from '../config/usage-error.ts';
import { nodeHost } from '../server/host/node.ts';
import { waitFor } from '../server/host/wait.ts';
import type { CreatedToken } from '../server/master/membership/token-commands.ts';
import { apiOf, CONFLICT } from '../server/master/state/admin-api.ts';
import { machineAt, requireRecord } from '../server/master/state/directory.ts';
import { readAuthorities } from '../server/master/state/keys/authorities.ts';
import { seal } from '../server/master/state/keys/sealing.ts';
import { caHashOf } from '../server/master/state/token.ts';
import { credentialsIn, formatCredentials } from './credentials.ts';
import type { Choices, Role } from './model.ts';
import { BALANCER, DATA_DIRECTORY, FILES } from './places.ts';
import { execute, keelson } from './program.ts';
import { readIfAny } from './read.ts';
import { when } from './steps.ts';
import { apiUrlsOf } from './survey.ts';
import { formatSetupToken, parseSetupToken, type SetupToken } from './token.ts';
import { MASTER_RETRIES } from './wait.ts';

export type JoinCommands = Readonly<Record<Role, { readonly token: string; readonly command: string }>>;

/** This machine's master. Setup runs as root, so it only reads through this, and calls `keelson` to write. */
export const MASTER = machineAt(nodeHost, DATA_DIRECTORY);

const HOUR_MS = 3_600_000;
/** The default lifetime, and the longest of a master's token. */
const DAY_MS = 24 * HOUR_MS;

/** Creates a token for each role. A command gets it through a pipe, because sudo logs its arguments. */
export async function createJoinCommands(choices: Choices, ttlMs = DAY_MS): Promise<JoinCommands> {
  if (ttlMs <= 0 || ttlMs > 3650 * DAY_MS)
    throw invalidValue('ttl', `${ttlMs / HOUR_MS}h`, 'must be positive, and at most 3650d');
  const addresses = apiUrlsOf(requireRecord(MASTER)).map((url) => url.replace(/^https:\/\/|:6443$/g, ''));
  const commandOf = (created: SetupToken) => {
    const token = formatSetupToken(created);
    const flags = [...sharedFlags(created.role, choices), '--join', addresses.join()];
    return { token, command: shell`echo ${token} | sudo keelson setup ${created.role} ${flags} --token-file -` };
  };
  return {
    master: commandOf(await createMasterToken(Math.min(ttlMs, DAY_MS))),
    worker: commandOf(await createNodeToken(`${ttlMs}ms`)),
  };
}

/** Returns the flags of this master that other machines need too. A checksum fits only one architecture. */
function sharedFlags(role: Role, choices: Choices): readonly string[] {
  const { installs, mirror, versions = {}, registration, isSchedulable = false } = choices;
  const pinned = Object.entries(versions).flatMap(([name, text]) => [`--${name}-version`, text.replace(/@.*/, '')]);
  return [
    ...when(installs, '--install', ...pinned),
    ...(mirror ? ['--mirror', mirror] : []),
    ...when(registration?.kubeletFlags['cloud-provider'] !== undefined, '--cloud-provider', 'external'),
    ...when(role === 'master' && isSchedulable, '--schedulable'),
  ];
}

function describeLifetimes(ttlMs: number): string {
  const hours = counted(Number((ttlMs / HOUR_MS).toFixed(2)), 'hour');
  return ttlMs > DAY_MS ? `The first works for 24 hours, and the second for ${hours}` : `Both work for ${hours}`;
}

export const describeJoinCommands = ({ master, worker }: JoinCommands, ttlMs = DAY_MS): string =>
  [
    'To add a master, run this on its machine. The token gives full control of the cluster:',
    `  ${master.command}`,
    'To add a worker, run this on its machine:',
    `  ${worker.command}`,
    `${describeLifetimes(ttlMs)}. For new ones, run: sudo keelson setup join-commands`,
  ].join('\n\n');

/** Creates a bootstrap token, and publishes the balancer as the nodes' address of the API. */
export async function createNodeToken(ttl: string): Promise<SetupToken> {
  const { id, token } = await createToken('--node', `--ttl=${ttl}`, `--server=https://${BALANCER}`);
  return {
    role: 'worker',
    id,
    secret: token.slice(id.length + 1),
    caHash: caHashOf(readAuthorities(MASTER)['ca.crt']),
  };
}

/** Lets everyone read the masters' addresses, so that a balancer needs no credentials that could expire. */
export async function allowLearning(): Promise<void> {
  const apiGroup = 'rbac.authorization.k8s.io';
  const name = 'keelson:balancer';
  const rule = { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], resourceNames: ['kubernetes'] };
  const subjects = ['system:unauthenticated', 'system:bootstrappers'].map((group) => ({ kind: 'Group', name: group }));
  const objects = {
    roles: { metadata: { name }, rules: [{ ...rule, verbs: ['get'] }] },
    rolebindings: { metadata: { name }, roleRef: { apiGroup, kind: 'Role', name }, subjects },
  };
  for (const [plural, body] of Object.entries(objects))
    await apiOf(MASTER)('POST', `/apis/${apiGroup}/v1/namespaces/default/${plural}`, { body, tolerated: CONFLICT });
}

async function createMasterToken(ttlMs: number): Promise<SetupToken> {
  const variables = formatCredentials(credentialsIn(readIfAny(FILES.credentials) ?? ''));
  const sealed = variables === '' ? undefined : seal(variables, readAuthorities(MASTER)['seal.key']);
  return { ...parseSetupToken((await createToken(`--ttl=${ttlMs}ms`)).token), sealed };
}

const createToken = async (...flags: readonly string[]): Promise<CreatedToken> =>
  JSON.parse(await waitFor(MASTER_RETRIES, () => execute(keelson('token', 'create', '--output=json', ...flags))));
