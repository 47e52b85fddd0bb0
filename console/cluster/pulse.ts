import { type KubeClient, successOf } from '../../kube-client/client.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import type { Pulse } from '../page/contract.ts';

const NAME = 'keelson-console';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/default/leases';

/**
 * Makes one small write through the API and returns its duration. The write renews a Lease, Kubernetes' heartbeat
 * object. During a failover it is retried until a server accepts it, as clients do.
 */
export async function pulse(api: KubeClient, user: string): Promise<Pulse> {
  const startedMs = performance.now();
  const ms = (): number => Math.round((performance.now() - startedMs) * 10) / 10;
  const lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: NAME },
    spec: { holderIdentity: user, renewTime: new Date().toISOString().replace('Z', '000Z') },
  };
  const path = `${LEASES}/${NAME}?fieldManager=${NAME}&force=true`;
  try {
    // Server-side apply creates the Lease if it is missing, and is idempotent.
    const request = { method: 'PATCH', path, body: lease, contentType: 'application/apply-patch+yaml' } as const;
    successOf(await api.send({ ...request, repeatable: true, persistent: true }));
    return { ms: ms() };
  } catch (error) {
    if (error instanceof StatusError) return { ms: ms(), error: error.message };
    throw error;
  }
}
