import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { assert } from '../../base/assert.ts';
import { messageOf } from '../../base/error-message.ts';
import { printable } from '../../base/printable.ts';
import { createFailure } from '../../config/usage-error.ts';
import { loadKubeconfig } from '../../kube-client/kubeconfig.ts';
import { nodeHost } from '../host/node.ts';
import { createIdleTimer, pollUntil } from '../host/wait.ts';
import { parsePresharedToken } from '../master/membership/preshared-token.ts';
import { listFor } from '../master/membership/token-commands.ts';
import { CONTROLLERS_PAUSE } from '../master/recovery/pause.ts';
import { apiOf, CONFLICT, NOT_FOUND } from '../master/state/admin-api.ts';
import { MASTER_REQUEST } from '../master/state/limits.ts';
import { RELEASE_FLAG } from '../master/state/settings/release.ts';
import { onStore } from '../master/state/store-client.ts';
import type { Observation } from '../master/status/observation.ts';
import { bootstrapSettings, CONTROL_PLANE, joinConfig, MASTER_TAINT } from './contents.ts';
import { hasFiles, readIfAny } from './inspect.ts';
import { allowLearning, createNodeToken, MASTER } from './join-commands.ts';
import type { Ledger } from './ledger.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Say, Situation, Task } from './model.ts';
import { BALANCER, FILES, NODE, RUN_DIRECTORY } from './places.ts';
import { execute, keelson, query } from './program.ts';
import { findAwaited, isReady, mayBePlugin, NETWORK } from './readiness.ts';

interface Context extends Situation {
  readonly ledger: Ledger;
  readonly say: Say;
}

/** What --dry-run prints for each task, and its work. Errors: ExitError. */
export const TASKS: Readonly<Record<Task, { readonly text: string; run(context: Context): Promise<void> }>> = {
  'finish-bootstrap': {
    text: 'store the shared settings in the cluster, and delete its first token',
    run: finishBootstrap,
  },
  'await-backup': { text: 'wait for the first upload of the backup', run: awaitBackup },
  'allow-learning': { text: "let balancers read the masters' addresses", run: allowLearning },
  kubeconfig: { text: "write an administrator's ~/.kube/config", run: writeKubeconfig },
  join: { text: 'run kubeadm join through the balancer; a master gets the control-plane taint', run: joinNode },
  label: { text: `label the node ${CONTROL_PLANE}`, run: labelNode },
  'await-node': { text: 'wait until the node and its critical Pods are ready', run: awaitNode },
};

async function finishBootstrap({ request }: Context): Promise<void> {
  const settings = Object.entries(bootstrapSettings(request)).filter(([name]) => name !== RELEASE_FLAG);
  await execute(keelson('config', 'set', ...settings.map((pair) => pair.join('='))), 'keelson-server');
  const token = parsePresharedToken(readIfAny(FILES.token) ?? '', FILES.token, nodeHost);
  for (const { id } of await listFor(MASTER)) if (id === token?.id) await execute(keelson('token', 'delete', id));
}

function awaitBackup({ say }: Context): Promise<void> {
  return waitFor({ say, timeoutMs: SETUP_LIMITS.backupMs, unit: 'keelson-server' }, async () => {
    const { backup }: Observation = JSON.parse((await query(...keelson('status', '--output=json'))) || '{}');
    return backup !== undefined && backup.revision > 0 && !backup.failing ? undefined : 'the backup';
  });
}

async function writeKubeconfig({ ledger, facts: { administrator } }: Context): Promise<void> {
  const text = await execute(keelson('kubeconfig', `--server=https://${BALANCER}`));
  await ledger.write({ path: administrator.kubeconfig, text, mode: 0o600, owner: administrator.owner });
}

async function joinNode(context: Context): Promise<void> {
  const { request } = context;
  // The kubelet of an interrupted join may have continued it since the inspection. kubeadm would reject its file.
  if (existsSync(NODE.kubeconfig)) {
    await execute(['systemctl', 'start', 'kubelet'], 'kubelet');
    return;
  }
  if (request.role === 'master') await awaitFreeName(context);
  const token = request.role === 'master' ? await createNodeToken('15m') : request.join?.token;
  assert(token !== undefined, 'a worker that is no node yet has a token');
  const path = join(RUN_DIRECTORY, 'join.json');
  await writeFile(path, JSON.stringify(joinConfig(context, token)), { mode: 0o600 });
  await execute(['kubeadm', 'join', `--config=${path}`], 'kubelet').finally(() => rm(path));
}

/** kubeadm rejects a name whose Node is ready, as a master's own still is shortly after an undo. */
function awaitFreeName({ request: { name }, say }: Context): Promise<void> {
  return waitFor({ say, timeoutMs: SETUP_LIMITS.nameMs, unit: 'keelson-server' }, async () => {
    const node = await apiOf(MASTER)<Node>('GET', `/api/v1/nodes/${name}`, { tolerated: NOT_FOUND });
    return node !== undefined && isReady(node) ? `another node with the name ${name} to stop` : undefined;
  });
}

/** A kubelet may not give itself this label, and does not taint a Node that exists already. */
function labelNode({ request, say }: Context): Promise<void> {
  const [api, path] = [apiOf(MASTER), `/api/v1/nodes/${request.name}`];
  return waitFor({ say, timeoutMs: SETUP_LIMITS.readyMs, unit: 'kubelet' }, async () => {
    const node = await api<Node>('GET', path, { tolerated: NOT_FOUND });
    if (node === undefined) return 'the kubelet to register';
    const { labels = {}, resourceVersion } = node.metadata;
    if (CONTROL_PLANE in labels) return undefined;
    const taints = [...(node.spec.taints ?? []).filter(({ key }) => key !== CONTROL_PLANE), MASTER_TAINT];
    const body = { metadata: { resourceVersion, labels: { [CONTROL_PLANE]: '' } }, spec: { taints } };
    return (await api('PATCH', path, { body, tolerated: CONFLICT })) ? undefined : 'the kubelet to register';
  });
}

/** Reports whether this machine's master is known to have paused controllers. */
export const areControllersPaused = (): Promise<boolean> =>
  onStore(MASTER, '', async (kv) => (await CONTROLLERS_PAUSE.read(kv)).revision > 0).catch(() => false);

async function awaitNode({ request: { name, role }, say }: Context): Promise<void> {
  // Nothing would create or replace the node's critical Pods.
  if (role === 'master' && (await areControllersPaused()))
    return say(`\nThe master ${name} is ready.\nIts node gets new Pods when the controllers are resumed.`);
  const idleMs = createIdleTimer(nodeHost.clock);
  let lacksPlugin = false;
  await waitFor({ say, timeoutMs: SETUP_LIMITS.readyMs, unit: 'kubelet' }, async () => {
    const node = await getAsKubelet<Node>(`/api/v1/nodes/${name}`);
    const pods = await getAsKubelet<{ items: Pod[] }>(`/api/v1/pods?fieldSelector=spec.nodeName%3D${name}`);
    if (node === undefined || pods === undefined) return 'the kubelet to register';
    const awaited = findAwaited(node, pods.items);
    const isSettled = idleMs(awaited) > SETUP_LIMITS.pluginMs;
    lacksPlugin = isSettled && awaited === NETWORK && !pods.items.some(mayBePlugin) && !hasFiles(NODE.cniConfig);
    return lacksPlugin ? undefined : awaited;
  });
  say(
    `\nThe ${role} ${name} ${lacksPlugin ? 'has joined. It becomes ready when you install a network plugin, or resume paused controllers' : 'is ready'}.`,
  );
}

async function getAsKubelet<T>(path: string): Promise<T | undefined> {
  const { apiServers, identity } = loadKubeconfig({ kubeconfig: NODE.kubeconfig });
  const request = { ...MASTER_REQUEST, maxBytes: SETUP_LIMITS.responseBytes, url: `https://${BALANCER}${path}` };
  const { status, text } = await nodeHost.send({ ca: apiServers.ca, ...identity }, request);
  if (status === NOT_FOUND) return undefined;
  if (status !== 200) throw createFailure(`status ${status}`);
  return JSON.parse(text);
}

/** Polls until nothing is awaited, and prints each change. */
async function waitFor(
  { say, timeoutMs, unit }: { readonly say: Say; readonly timeoutMs: number; readonly unit: string },
  look: () => Promise<string | undefined>,
): Promise<void> {
  let last = '';
  const isDone = await pollUntil(nodeHost.clock, { timeoutMs, pauseMs: SETUP_LIMITS.pollMs }, async () => {
    const awaited = await look().catch((error) => `the API (${messageOf(error)})`);
    if (awaited === undefined) return true;
    if (awaited !== last) say(`  waiting for ${printable(awaited)}`);
    last = awaited;
    return undefined;
  });
  if (!isDone)
    throw createFailure(`waited ${timeoutMs / 60_000} minutes for ${printable(last)}; see journalctl -u ${unit}`);
}
