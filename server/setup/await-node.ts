import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { createFailure } from '../../config/usage-error.ts';
import { loadKubeconfig } from '../../kube-client/kubeconfig.ts';
import { nodeHost } from '../host/node.ts';
import { createIdleTimer } from '../host/wait.ts';
import { CONTROLLERS_PAUSE } from '../master/recovery/pause.ts';
import { NOT_FOUND } from '../master/state/admin-api.ts';
import { MASTER_REQUEST } from '../master/state/limits.ts';
import { onStore } from '../master/state/store-client.ts';
import { hasFiles } from './inspect.ts';
import { MASTER } from './join-commands.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Choices, Say } from './model.ts';
import { BALANCER, NODE } from './places.ts';
import { findAwaited, mayBePlugin, NETWORK } from './readiness.ts';

import { waitFor } from './wait.ts';

/** Reports whether this machine's master is known to have paused controllers. */
export const areControllersPaused = (): Promise<boolean> =>
  onStore(MASTER, '', async (kv) => (await CONTROLLERS_PAUSE.read(kv)).revision > 0).catch(() => false);

/** Waits for this machine's node, and reports whether it has passed its check. Errors: ExitError if it is not ready. */
export async function awaitNode({ name, role }: Pick<Choices, 'name' | 'role'>, say: Say): Promise<boolean> {
  // Nothing would create or replace the node's critical Pods.
  if (role === 'master' && (await areControllersPaused())) {
    say(`\nThe master ${name} is ready.\nIts node gets new Pods when the controllers are resumed.`);
    return true;
  }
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
  return true;
}

async function getAsKubelet<T>(path: string): Promise<T | undefined> {
  const { apiServers, identity } = loadKubeconfig({ kubeconfig: NODE.kubeconfig });
  const request = { ...MASTER_REQUEST, maxBytes: SETUP_LIMITS.responseBytes, url: `https://${BALANCER}${path}` };
  const { status, text } = await nodeHost.send({ ca: apiServers.ca, ...identity }, request);
  if (status === NOT_FOUND) return undefined;
  if (status !== 200) throw createFailure(`status ${status}`);
  return JSON.parse(text);
}
