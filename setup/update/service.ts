import type { Node } from '../../apiserver/api/core/node.ts';
import { versionIn } from '../../base/semantic-version.ts';
import { shell } from '../../base/shell-word.ts';
import { createFailure } from '../../config/usage-error.ts';
import { pending, waitFor } from '../../server/host/wait.ts';
import { awaitNode } from '../await-node.ts';
import { SETUP_LIMITS } from '../limits.ts';
import type { Print, Request } from '../model.ts';
import { connectAsKubelet } from '../node-api.ts';
import { query } from '../program.ts';
import { printedWait } from '../wait.ts';
import { uncordon } from './drain.ts';

/** Checks the updated node, and then lets it take Pods. Errors: ExitError. */
export async function returnToService(request: Request, print: Print): Promise<void> {
  const { name } = request;
  await awaitKubelet(name, print);
  if (!(await awaitNode(request, print))) throw createFailure('the check has failed, so a drained node stays cordoned');
  if (!(await uncordon(connectAsKubelet(), name)))
    print(`It was cordoned before, and stays so until you run ${shell`kubectl uncordon ${name}`}.`);
}

/**
 * Waits for a new heartbeat of the kubelet, with the installed version. The Node's readiness proves nothing, because it
 * lasts for a while after the kubelet has failed to start.
 */
async function awaitKubelet(name: string, print: Print): Promise<void> {
  const { read } = connectAsKubelet();
  const installed = versionIn(await query('kubelet', '--version'))?.join();
  const sinceMs = Date.now();
  await waitFor(printedWait(print, SETUP_LIMITS.nameMs, 'see journalctl -u kubelet'), async () => {
    const failure = await findExitCause();
    if (failure !== undefined) return pending(`the kubelet, which exits with ${failure}`);
    const lease = await read<{ readonly spec: { readonly renewTime?: string } }>(
      `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/${name}`,
    );
    const { nodeInfo } = (await read<Node>(`/api/v1/nodes/${name}`))?.status ?? {};
    const isAlive = Date.parse(lease?.spec.renewTime ?? '') >= sinceMs;
    return isAlive && versionIn(nodeInfo?.kubeletVersion ?? '')?.join() === installed
      ? undefined
      : pending("the kubelet's heartbeat");
  });
}

/** Returns the last error of a kubelet that is not running. */
async function findExitCause(): Promise<string | undefined> {
  if ((await query('systemctl', 'is-active', 'kubelet')).trim() === 'active') return undefined;
  const journal = await query('journalctl', '--unit=kubelet', '--lines=20', '--output=cat', '--all');
  return journal.match(/(?<=err=).{1,400}/g)?.at(-1);
}
