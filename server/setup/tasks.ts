import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Node } from '../../apiserver/api/core/node.ts';
import { assert } from '../../base/assert.ts';
import { nodeHost } from '../host/node.ts';
import { parsePresharedToken } from '../master/membership/preshared-token.ts';
import { listFor } from '../master/membership/token-commands.ts';
import { apiOf, CONFLICT, NOT_FOUND } from '../master/state/admin-api.ts';
import { RELEASE_FLAG } from '../master/state/settings/release.ts';
import type { Observation } from '../master/status/observation.ts';
import { awaitNode } from './await-node.ts';
import { bootstrapSettings, CONTROL_PLANE, joinConfig, MASTER_TAINT } from './contents.ts';
import { readIfAny } from './inspect.ts';
import { allowLearning, createNodeToken, MASTER } from './join-commands.ts';
import type { Ledger } from './ledger.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Say, Situation, Task } from './model.ts';
import { BALANCER, FILES, NODE, RUN_DIRECTORY } from './places.ts';
import { execute, keelson, query } from './program.ts';
import { isReady } from './readiness.ts';
import { waitFor } from './wait.ts';

interface Context extends Situation {
  readonly ledger: Ledger;
  readonly say: Say;
}

/** What --dry-run prints for each task, and its work. Errors: ExitError. */
export const TASKS: Readonly<Record<Task, { readonly text: string; run(context: Context): Promise<unknown> }>> = {
  'finish-bootstrap': {
    text: 'store the shared settings in the cluster, and delete its first token',
    run: finishBootstrap,
  },
  'await-backup': { text: 'wait for the first upload of the backup', run: awaitBackup },
  'allow-learning': { text: "let balancers read the masters' addresses", run: allowLearning },
  kubeconfig: { text: "write an administrator's ~/.kube/config", run: writeKubeconfig },
  join: { text: 'run kubeadm join through the balancer; a master gets the control-plane taint', run: joinNode },
  label: { text: `label the node ${CONTROL_PLANE}`, run: labelNode },
  'await-node': {
    text: 'wait until the node and its critical Pods are ready, and check it',
    run: ({ request, say }) => awaitNode(request, say),
  },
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
