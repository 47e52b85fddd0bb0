import assert from 'node:assert/strict';
import type { ControlAddress } from '../../embed/control/server.ts';
import { type ApiRequest, KubeClient } from '../../kube-client/client.ts';
import { loadKubeconfig } from '../../kube-client/kubeconfig.ts';

interface Answer {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/** Sends a request to an API server as the user of the kubeconfig. */
export const ask = (kubeconfig: string, method: string, path: string, at?: string): Promise<Answer> =>
  send(kubeconfig, { method, path }, at);

/** Sends a strategic merge patch as the user of the kubeconfig. Errors: AssertionError if it is rejected. */
export async function patch(kubeconfig: string, path: string, change: object): Promise<void> {
  const contentType = 'application/strategic-merge-patch+json';
  const { status, body } = await send(kubeconfig, { method: 'PATCH', path, contentType, body: change });
  assert.equal(status, 200, String(body['message']));
}

/** Sends any request as the user of the kubeconfig. */
export async function send(kubeconfig: string, request: ApiRequest, at?: string): Promise<Answer> {
  const { apiServers, identity } = loadKubeconfig({ kubeconfig });
  const api = new KubeClient({ ...apiServers, ...(at !== undefined && { urls: [at] }) }, identity, {
    timeoutMs: 30_000,
    retries: 0,
  });
  return (await api.send(request).finally(() => api.close())) as Answer;
}

interface ControlReply<Result> {
  readonly result: Result;
  readonly error?: { readonly reason: string; readonly message: string };
}

/** Calls a method of the control interface. Text is sent as it is. */
export async function callControl<Result>(
  { url, token }: Pick<ControlAddress, 'url' | 'token'>,
  method: string,
  args: object | string = '',
): Promise<ControlReply<Result> & { readonly code: number }> {
  const response = await fetch(`${url}/v1/${method}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    body: typeof args === 'string' ? args : JSON.stringify(args),
  });
  return { code: response.status, ...((await response.json()) as ControlReply<Result>) };
}
