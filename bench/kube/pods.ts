import type { ApiTarget } from './api-connection.ts';
import { createAll, makeNamespace, nameOf } from './objects.ts';

export const podsPath = (namespace: string): string => `/api/v1/namespaces/${namespace}/pods`;

/** The numbers of containers of the Pods: their JSON is 2 to 8 KB when it is stored. */
const CONTAINERS = [1, 2, 3, 4] as const;

export function pod(namespace: string, n: number): Buffer {
  const containers = Array.from({ length: CONTAINERS[n % CONTAINERS.length] ?? 1 }, (_, i) => ({
    name: `container-${i}`,
    image: `registry.example/team/application-${i}:1.2.3`,
    args: ['--listen=:8080', '--log-level=info'],
    ports: [{ name: `http-${i}`, containerPort: 8080 + i }],
    env: Array.from({ length: 8 }, (_, e) => ({ name: `SETTING_${e}`, value: `value-${e}-of-container-${i}` })),
    resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { memory: '128Mi' } },
    readinessProbe: { httpGet: { path: '/ready', port: 8080 + i }, periodSeconds: 5 },
  }));
  return Buffer.from(
    JSON.stringify({
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { name: nameOf(n), namespace, labels: { app: 'bench', tier: 'one' } },
      spec: { containers, automountServiceAccountToken: false },
    }),
  );
}

/** Creates a namespace and its ServiceAccount, which no controller creates here, so that Pods can be created in it. */
export async function makePodNamespace(target: ApiTarget, namespace: string): Promise<void> {
  await makeNamespace(target, namespace);
  const account = { kind: 'ServiceAccount', apiVersion: 'v1', metadata: { name: 'default', namespace } };
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts`;
  await createAll(target, path, 1, () => Buffer.from(JSON.stringify(account)));
}

export async function populatePods(target: ApiTarget, namespace: string, count: number): Promise<void> {
  await makePodNamespace(target, namespace);
  await createAll(target, podsPath(namespace), count, (n) => pod(namespace, n));
}

/** Returns a merge patch of the status, as a kubelet reports it. `round`: a patch must change something. */
export const podStatus = (round: number): Buffer =>
  Buffer.from(
    JSON.stringify({
      status: {
        phase: 'Running',
        podIP: `10.${(round >> 16) & 255}.${(round >> 8) & 255}.${round & 255}`,
        conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
      },
    }),
  );
