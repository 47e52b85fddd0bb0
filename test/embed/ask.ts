import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { yaml } from '../../apiserver/scheme/yaml-library.ts';
import { type ApiAnswer, type ApiClient, apiClient } from '../../embed/api-client.ts';

/** Sends a request to an API server as the user of the kubeconfig. */
export async function ask(kubeconfig: string, method: string, path: string, at?: string): Promise<ApiAnswer> {
  const api = await clientOf(kubeconfig, at);
  return api.send(method, path).finally(() => api.close());
}

/** Sends a strategic merge patch as the user of the kubeconfig. Errors: AssertionError if it is rejected. */
export async function patch(kubeconfig: string, path: string, change: object): Promise<void> {
  const api = await clientOf(kubeconfig);
  const sent = { type: 'application/strategic-merge-patch+json', text: JSON.stringify(change) };
  const { status, body } = await api.send('PATCH', path, sent).finally(() => api.close());
  assert.equal(status, 200, String(body['message']));
}

async function clientOf(kubeconfig: string, at?: string): Promise<ApiClient> {
  const { clusters, users } = yaml().parse(await readFile(kubeconfig, 'utf8')) as {
    clusters: { cluster: Record<string, string> }[];
    users: { user: Record<string, string> }[];
  };
  const [cluster, user] = [clusters[0]?.cluster ?? {}, users[0]?.user ?? {}];
  const pem = (text: string | undefined): string => Buffer.from(text ?? '', 'base64').toString('utf8');
  return apiClient(at ?? cluster['server'] ?? '', {
    ca: pem(cluster['certificate-authority-data']),
    cert: pem(user['client-certificate-data']),
    key: pem(user['client-key-data']),
  });
}
