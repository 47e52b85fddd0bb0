import type { ApiTarget } from './api-connection.ts';
import { createAll, makeNamespace, nameOf } from './objects.ts';
import type { PlannedRequest } from './requests.ts';

const NODES = '/api/v1/nodes';
const LEASE_NAMESPACE = 'kube-node-lease';
const LEASES = `/apis/coordination.k8s.io/v1/namespaces/${LEASE_NAMESPACE}/leases`;

/** Registers nodes, each with its lease. */
export async function populateNodes(target: ApiTarget, count: number): Promise<void> {
  await makeNamespace(target, LEASE_NAMESPACE);
  const node = (n: number) => ({ kind: 'Node', apiVersion: 'v1', metadata: { name: nameOf(n) } });
  const lease = (n: number) => ({
    kind: 'Lease',
    apiVersion: 'coordination.k8s.io/v1',
    metadata: { name: nameOf(n), namespace: LEASE_NAMESPACE },
    spec: { holderIdentity: nameOf(n), leaseDurationSeconds: 40 },
  });
  await createAll(target, NODES, count, (n) => Buffer.from(JSON.stringify(node(n))));
  await createAll(target, LEASES, count, (n) => Buffer.from(JSON.stringify(lease(n))));
}

const STATUS_EVERY = 5;

/**
 * Returns a kubelet's request as a merge patch. A lease is renewed every 10 s, and the status is reported once per
 * fixed number of renewals.
 */
export function heartbeat(n: number, nodes: number): PlannedRequest {
  const name = nameOf(n % nodes);
  const moment = new Date(Date.UTC(2026, 0, 1) + n).toISOString();
  if (n % STATUS_EVERY !== 0) {
    const renewTime = moment.replace('Z', '000Z');
    return { method: 'PATCH', path: `${LEASES}/${name}`, body: Buffer.from(JSON.stringify({ spec: { renewTime } })) };
  }
  const condition = { type: 'Ready', status: 'True', reason: 'KubeletReady', message: `heartbeat ${n}` };
  const status = { capacity: { cpu: '8', memory: '32Gi', pods: '110' }, conditions: [condition] };
  return { method: 'PATCH', path: `${NODES}/${name}/status`, body: Buffer.from(JSON.stringify({ status })) };
}
