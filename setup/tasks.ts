import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Node } from '../apiserver/api/core/node.ts';
import { assert } from '../base/assert.ts';
import { VERSION } from '../base/version.ts';
import { nodeHost } from '../server/host/node.ts';
import { pending, waitFor } from '../server/host/wait.ts';
import { parsePresharedToken } from '../server/master/membership/preshared-token.ts';
import { listFor } from '../server/master/membership/token-commands.ts';
import { apiOf, CONFLICT, NOT_FOUND } from '../server/master/state/admin-api.ts';
import { OWN_CA } from '../server/master/state/settings/kubelet-ca.ts';
import { RELEASE_FLAG } from '../server/master/state/settings/release.ts';
import type { Observation } from '../server/master/status/observation.ts';
import { isReady } from '../server/nodes/pod-state.ts';
import { SETUP_RISKS_ANNOTATION, SETUP_VERSION_ANNOTATION } from '../workloads/components.ts';
import { awaitNode } from './await-node.ts';
import { bootstrapSettings } from './contents.ts';
import { nodeIpOf } from './inspect.ts';
import { allowLearning, createNodeToken, MASTER } from './join-commands.ts';
import { CONTROL_PLANE, joinConfig, kubeletDefaults, masterLabelsOf, masterTaintsOf } from './kubelet.ts';
import type { Ledger } from './ledger.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Print, Request, SetupState, Task, Update } from './model.ts';
import { connectAsKubelet } from './node-api.ts';
import { BALANCER, FILES, NODE, RUN_DIRECTORY } from './places.ts';
import { execute, keelson, query } from './program.ts';
import { readIfAny } from './read.ts';
import { findUnacceptedRisks } from './risks.ts';
import { offerServingCertificates, VERIFY_KUBELETS } from './serving.ts';
import { isWritable, when } from './steps.ts';
import { connectWithToken } from './survey.ts';
import type { SetupToken } from './token.ts';
import { updateKubeProxy } from './update/addons.ts';
import { drain } from './update/drain.ts';
import { awaitMasters } from './update/restart-lock.ts';
import { returnToService } from './update/service.ts';
import { MASTER_RETRIES, printedWait } from './wait.ts';

interface Context extends SetupState {
  readonly ledger: Ledger;
  readonly print: Print;
}

/** What --dry-run prints for each task, and its work. Errors: ExitError. */
export const TASKS: Readonly<Record<Task, { readonly text: string; run(context: Context): Promise<unknown> }>> = {
  'finish-bootstrap': {
    text: 'store the shared settings in the cluster, and delete its first token',
    run: (context) => waitFor(MASTER_RETRIES, () => finishBootstrap(context)),
  },
  'await-backup': { text: 'wait for the first upload of the backup', run: awaitBackup },
  'allow-learning': {
    text: "let balancers read the masters' addresses",
    run: () => waitFor(MASTER_RETRIES, allowLearning),
  },
  'offer-serving': {
    text: 'let kubelets obtain serving certificates, if the cluster verifies them',
    run: () => waitFor(MASTER_RETRIES, () => offerServingCertificates({ isUpdate: false })),
  },
  kubeconfig: { text: "write an administrator's ~/.kube/config", run: writeKubeconfig },
  join: { text: "run kubeadm join through the balancer, with the node's labels and taints", run: joinNode },
  label: { text: `label the node ${CONTROL_PLANE}`, run: labelNode },
  'await-node': {
    text: 'wait until the node and its critical Pods are ready, and check it',
    run: ({ request, print }) => awaitNode(request, print),
  },
  annotate: { text: "record this version in the node's annotations", run: annotateNode },
  'await-masters': {
    text: 'wait until the other masters are ready',
    run: ({ request, print }) => awaitMasters(updateOf(request), print),
  },
  drain: {
    text: 'cordon the node, and evict its Pods as their disruption budgets allow',
    run: ({ request, print, acceptedPods }) =>
      drain(connectAsKubelet(), request.name, { ...updateOf(request), print, acceptedPods }),
  },
  'kube-proxy': {
    text: 'give kube-proxy the newest known patch, unless you have chosen its image',
    run: ({ cluster, print }) => updateKubeProxy(cluster.release, print),
  },
  'return-to-service': {
    text: "check the node, and lift an update's cordon",
    run: ({ request, print }) => returnToService(request, print),
  },
};

function updateOf({ update }: Request): Update {
  assert(update !== undefined, 'only an update plans this task');
  return update;
}

/**
 * Records Keelson's version and the machine's risks in annotations of the Node. Only `keelson status` reads them, so a
 * failure does not fail the command.
 */
async function annotateNode(context: Context): Promise<void> {
  const {
    request: { name },
    print,
  } = context;
  const risks = findUnacceptedRisks(context).join() || null;
  const body = { metadata: { annotations: { [SETUP_VERSION_ANNOTATION]: VERSION, [SETUP_RISKS_ANNOTATION]: risks } } };
  await waitFor(MASTER_RETRIES, () => connectAsKubelet().call('PATCH', `/api/v1/nodes/${name}`, body)).catch(() =>
    print('The Node could not be annotated, so keelson status will report it as outdated.'),
  );
}

async function finishBootstrap({ request, cluster }: Context): Promise<void> {
  const settings = Object.entries(bootstrapSettings(request, cluster.address)).filter(
    ([name]) => name !== RELEASE_FLAG,
  );
  // The CA's file does not exist before the first start.
  const verifying = when(!(OWN_CA.name in request.clusterSettings), VERIFY_KUBELETS);
  await execute(keelson('config', 'set', ...settings.map((pair) => pair.join('=')), ...verifying), 'keelson-server');
  const token = parsePresharedToken(readIfAny(FILES.token) ?? '', FILES.token, nodeHost);
  for (const { id } of await listFor(MASTER)) if (id === token?.id) await execute(keelson('token', 'delete', id));
}

function awaitBackup({ print }: Context): Promise<void> {
  return waitFor(printedWait(print, SETUP_LIMITS.backupMs, 'see journalctl -u keelson-server'), async () => {
    const { backup }: Observation = JSON.parse((await query(...keelson('status', '--output=json'))) || '{}');
    return backup !== undefined && backup.revision > 0 && !backup.failing ? undefined : pending('the backup');
  });
}

async function writeKubeconfig({ ledger, facts: { administrator } }: Context): Promise<void> {
  const text = await waitFor(MASTER_RETRIES, () => execute(keelson('kubeconfig', `--server=https://${BALANCER}`)));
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
  await respectClusterSettings(context, token);
  const path = join(RUN_DIRECTORY, 'join.json');
  await writeFile(path, JSON.stringify(joinConfig(request, nodeIpOf(context.cluster), token)), { mode: 0o600 });
  await execute(['kubeadm', 'join', `--config=${path}`], 'kubelet').finally(() => rm(path));
}

/**
 * Writes the kubelet's defaults again, without those that the cluster's kubelet-config ConfigMap sets. A new master
 * cannot read that ConfigMap before this step.
 */
async function respectClusterSettings(context: Context, token: SetupToken): Promise<void> {
  const { ledger, facts, cluster, print } = context;
  const onWaiting = (awaited: string): void => print(`  waiting for ${awaited}`);
  const path = '/api/v1/namespaces/kube-system/configmaps/kubelet-config';
  const found =
    context.request.role === 'master'
      ? await waitFor(MASTER_RETRIES, () => apiOf(MASTER)('GET', path))
      : await (await connectWithToken({ host: nodeHost, urls: cluster.apiUrls, token, onWaiting })).get(path);
  const file = kubeletDefaults(context, `${facts.kubeletSettings}\n${found?.data?.kubelet ?? ''}`);
  if (isWritable(facts, file.path)) await ledger.write(file);
}

/**
 * Waits until no ready Node has this machine's name, which kubeadm would reject. A master's own Node is still ready
 * shortly after an undo.
 */
function awaitFreeName({ request: { name }, print }: Context): Promise<void> {
  return waitFor(printedWait(print, SETUP_LIMITS.nameMs, 'see journalctl -u keelson-server'), async () => {
    const node = await apiOf(MASTER)<Node>('GET', `/api/v1/nodes/${name}`, { tolerated: NOT_FOUND });
    return node !== undefined && isReady(node) ? pending(`another node with the name ${name} to stop`) : undefined;
  });
}

/**
 * Gives a master's Node its labels and taint. A kubelet may not give itself the control-plane label, and does not taint
 * a Node that exists already.
 */
function labelNode({ request, print }: Context): Promise<void> {
  const api = apiOf(MASTER);
  const path = `/api/v1/nodes/${request.name}`;
  return waitFor(printedWait(print, SETUP_LIMITS.readyMs, 'see journalctl -u kubelet'), async () => {
    const node = await api<Node>('GET', path, { tolerated: NOT_FOUND });
    if (node === undefined) return pending('the kubelet to register');
    const { labels = {}, resourceVersion } = node.metadata;
    // Without the flag, the user's own changes of the taint stay.
    if (CONTROL_PLANE in labels && request.isSchedulable === undefined) return undefined;
    const taints = [...(node.spec.taints ?? []).filter(({ key }) => key !== CONTROL_PLANE), ...masterTaintsOf(request)];
    const body = { metadata: { resourceVersion, labels: masterLabelsOf(request) }, spec: { taints } };
    return (await api('PATCH', path, { body, tolerated: CONFLICT })) ? undefined : pending('the kubelet to register');
  });
}
