import type { Node } from '../apiserver/api/core/node.ts';
import type { Pod } from '../apiserver/api/core/pod.ts';
import { shell } from '../base/shell-word.ts';
import { loadKubeconfig } from '../kube-client/kubeconfig.ts';
import { CheckApi } from '../server/check/api.ts';
import { readPodError, readPodsOn } from '../server/check/survey.ts';
import { nodeHost } from '../server/host/node.ts';
import { createIdleTimer, type Pending, pending, waitFor } from '../server/host/wait.ts';
import { CONTROLLERS_PAUSE } from '../server/master/recovery/pause.ts';
import { adminAccess } from '../server/master/state/admin-api.ts';
import { requireRecord } from '../server/master/state/directory.ts';
import { onStore } from '../server/master/state/store-client.ts';
import { findPodError, isCritical, isKubeProxy, isReady, mayBePlugin } from '../server/nodes/pod-state.ts';
import { checkNode } from './check-node.ts';
import { MASTER } from './join-commands.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Choices, Print, Role } from './model.ts';
import { BALANCER, NODE } from './places.ts';
import { query } from './program.ts';
import { hasFiles } from './read.ts';
import { describeAwaitedPod, findAwaited, findLoggedError, NETWORK } from './readiness.ts';
import { printedWait } from './wait.ts';

type Machine = Pick<Choices, 'name' | 'role'> & Partial<Pick<Choices, 'ignored'>>;

/** Reports whether this machine's master is known to have paused controllers. */
export const areControllersPaused = (): Promise<boolean> =>
  onStore(MASTER, '', async (kv) => (await CONTROLLERS_PAUSE.read(kv)).revision > 0).catch(() => false);

/**
 * Waits for this machine's node, which may be cordoned, and checks it. Returns false if a step of the check has failed.
 * Errors: ExitError if the node does not become ready.
 */
export async function awaitNode(machine: Machine, print: Print): Promise<boolean> {
  const { name, role, ignored = [] } = machine;
  const command = shell`sudo keelson check --nodes ${name}`;
  const skip = (reason: string, state: string): true => {
    print(`  the check is skipped, because ${reason}\n\nThe ${role} ${name} ${state}.`);
    return true;
  };
  // Nothing would create or replace the node's critical Pods.
  if (role === 'master' && (await areControllersPaused()))
    return skip('the controllers are paused', 'is ready.\nIts node gets new Pods when the controllers are resumed');
  if ((await awaitReadiness(machine, print)) === 'no-network')
    return skip(
      'the node has no Pod network',
      'has joined. It becomes ready when you install a network plugin, or resume paused controllers',
    );
  if (ignored.includes('check')) return skip('--ignore-preflight-errors names it', 'has joined');
  if (!(await withApi(role, (api) => checkNode(api, machine, print)))) {
    print(
      `\nThe ${role} ${name} has joined, but its check has failed. Correct the cause, and on a master, run: ${command}`,
    );
    return false;
  }
  print(`\nThe ${role} ${name} is ready.`);
  if (role === 'worker') print(`To try a Pod on it, run this on a master: ${command}`);
  return true;
}

async function awaitReadiness({ name, role }: Machine, print: Print): Promise<'ready' | 'no-network'> {
  const idleMs = createIdleTimer(nodeHost.clock);
  let lacksPlugin = false;
  const probe = async ({ read }: CheckApi): Promise<Pending | undefined> => {
    const node = await read<Node>(`/api/v1/nodes/${name}`);
    if (node === undefined) return pending('the kubelet to register');
    const pods = await readPodsOn(read, name);
    const awaited = (await findAwaitedPod(pods, role)) ?? findAwaited(node);
    const isSettled = idleMs(awaited) > SETUP_LIMITS.pluginMs;
    lacksPlugin = isSettled && awaited === NETWORK && !pods.some(mayBePlugin) && !hasFiles(NODE.cniConfig);
    return lacksPlugin || awaited === undefined ? undefined : pending(awaited);
  };
  // On a master too, this shows that the balancer and the kubelet's credentials work. Those may not exist yet.
  await waitFor(printedWait(print, SETUP_LIMITS.readyMs, 'see journalctl -u kubelet'), () => withApi('worker', probe));
  return lacksPlugin ? 'no-network' : 'ready';
}

/**
 * Describes a critical Pod that is not ready, if there is one. It prefers kube-proxy, without which a network plugin
 * usually fails.
 */
async function findAwaitedPod(pods: readonly Pod[], role: Role): Promise<string | undefined> {
  const awaited = pods.filter((each) => isCritical(each) && !isReady(each));
  const pod = awaited.find(isKubeProxy) ?? awaited[0];
  if (pod === undefined) return undefined;
  if (role === 'master') return describeAwaitedPod(pod, await withApi(role, ({ read }) => readPodError(read, pod)));
  // A kubelet may not read events.
  const readJournal = () =>
    query('journalctl', '--unit=kubelet', '--since=-2min', '--lines=300', '--output=cat', '--all');
  return describeAwaitedPod(pod, findPodError(pod) ?? findLoggedError(pod, await readJournal()));
}

/** Runs `work` with a client of the API: on a master as the administrator, and on a worker node as its kubelet. */
async function withApi<T>(role: Role, work: (api: CheckApi) => Promise<T>): Promise<T> {
  const api = role === 'master' ? connectAsAdministrator() : connectAsKubelet();
  return work(api).finally(() => api.close());
}

function connectAsAdministrator(): CheckApi {
  const { ca, cert, key } = adminAccess(MASTER);
  return new CheckApi({ apiServers: { urls: [requireRecord(MASTER).apiUrl], ca }, identity: { cert, key } });
}

function connectAsKubelet(): CheckApi {
  const { apiServers, identity } = loadKubeconfig({ kubeconfig: NODE.kubeconfig });
  return new CheckApi({ apiServers: { urls: [`https://${BALANCER}`], ca: apiServers.ca }, identity });
}
