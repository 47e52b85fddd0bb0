import { join } from 'node:path';
import { shell } from '../../base/shell-word.ts';
import type { Endpoints } from './endpoints.ts';

/** Returns the cluster's URLs and suggested commands, which use the same variables as the README. */
export function welcome(endpoints: Endpoints, dataDir: string, seconds: number, { isDetached = false } = {}): string {
  const members = endpoints.members.map(({ name, client, id }) => `  ${name}  ${client}  (id ${id})\n`).join('');
  const servers = endpoints.apiservers.map(({ url }) => `  ${url}\n`).join('');
  return `
Keelson is ready after ${seconds.toFixed(1)} s.

Members (etcd API):
${members}API servers (Kubernetes API):
${servers}${endpoints.apiservers.length > 1 ? `One address for all of them (in the kubeconfig):\n  ${endpoints.server}\n` : ''}
Endpoints:            ${join(dataDir, 'endpoints.json')}
Logs:                 ${join(dataDir, 'logs')}

Try, in another terminal:
  ${shell`export ETCDCTL_ENDPOINTS=${endpoints.members.map(({ client }) => client).join(',')}`}
  ${shell`export KUBECONFIG=${endpoints.kubeconfig}`}
  etcdctl put greeting hello
  kubectl create deployment web --image=nginx --replicas=3
  kubectl get pods

${isDetached ? '' : 'Ctrl-C stops it.\n'}`;
}
