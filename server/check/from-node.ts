import { once } from 'node:events';
import { connect } from 'node:net';
import type { Node } from '../../apiserver/api/core/node.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Read } from '../../kube-client/list.ts';
import { hostOf, portOf } from '../../net/proxy.ts';
import { nodeStateOf } from '../nodes/node-state.ts';
import { isKubeProxy } from '../nodes/pod-state.ts';
import { type CauseKind, causeOf } from './causes.ts';
import { summarize } from './diagnose.ts';
import { CHECK_LIMITS } from './limits.ts';
import type { Probe, StepReport, Verdict } from './model.ts';
import { readApiProbes, readDnsServers, readPodsOn } from './survey.ts';

/**
 * Checks this machine's node with only its kubelet's rights, which create no Pod. It connects to the Pods of CoreDNS on
 * other nodes, and to the Service `kubernetes`. Errors: those of `read`.
 */
export async function checkFromNode(read: Read, name: string): Promise<readonly StepReport[]> {
  const [network, service] = await Promise.all([judgeNetwork(read, name), judgeService(read, name)]);
  return [summarize('network', [[name, network]]), summarize('service', [[name, service]])];
}

async function judgeNetwork(read: Read, name: string): Promise<Verdict> {
  const remote = ((await readDnsServers(read)) ?? []).filter(({ node }) => node !== name);
  if (remote.length === 0) return { reason: 'no other node has a ready Pod of CoreDNS' };
  const node = await read<Node>(`/api/v1/nodes/${name}`);
  const state = node && nodeStateOf(node);
  return judge(remote, state?.strayAddress ? 'wrong-interface' : state?.usesVxlan ? 'overlay' : 'routing');
}

async function judgeService(read: Read, name: string): Promise<Verdict> {
  if (!(await readPodsOn(read, name)).some(isKubeProxy)) return { reason: 'the node has no kube-proxy' };
  const probes = await readApiProbes(read);
  const direct = await judge(
    probes.filter(({ kind }) => kind === 'api-server'),
    'api-blocked',
  );
  return direct === 'passed'
    ? judge(
        probes.filter(({ kind }) => kind === 'api'),
        'kube-proxy',
      )
    : direct;
}

async function judge(probes: readonly Probe[], kind: CauseKind): Promise<Verdict> {
  const error = (await Promise.all(probes.map(tryConnection))).find(Boolean);
  return error === undefined ? 'passed' : causeOf(kind, error);
}

async function tryConnection({ address, node }: Probe): Promise<string | undefined> {
  const url = new URL(`https://${address}`);
  const signal = AbortSignal.timeout(1000 * CHECK_LIMITS.callSeconds);
  const socket = connect({ host: hostOf(url), port: portOf(url) });
  try {
    await once(socket, 'connect', { signal });
    return undefined;
  } catch (error) {
    return `from this machine to ${address}${node ? ` on ${node}` : ''}: ${signal.aborted ? 'no response' : messageOf(error)}`;
  } finally {
    socket.destroy();
  }
}
