import { createFailure } from '../config/usage-error.ts';
import type { Access } from '../kube-client/access.ts';
import type { Read } from '../kube-client/list.ts';
import { nodeHost } from '../server/host/node.ts';
import { mastersTrust } from '../server/master/membership/client.ts';
import { NOT_FOUND } from '../server/master/state/admin-api.ts';
import { MASTER_REQUEST } from '../server/master/state/limits.ts';
import { parseJson } from '../server/master/state/store.ts';
import { SETUP_LIMITS } from './limits.ts';
import { BALANCER, NODE } from './places.ts';
import { readIfAny } from './read.ts';

/** The API behind this machine's balancer. Errors of all: ExitError, NoResponse. */
export interface NodeApi {
  /** Returns the response, whatever its status. */
  send(method: string, path: string, body?: object): Promise<{ readonly status: number; readonly body: unknown }>;
  /** Returns the body of a successful response; undefined if the object does not exist. */
  call<T>(method: string, path: string, body?: object): Promise<T | undefined>;
  readonly read: Read;
}

/** Returns a client with these credentials. */
export function connect(access: Access): NodeApi {
  const send: NodeApi['send'] = async (method, path, body) => {
    const contentType = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json';
    const limits = { ...MASTER_REQUEST, maxBytes: SETUP_LIMITS.responseBytes };
    const url = `https://${BALANCER}${path}`;
    const { status, text } = await nodeHost.send(access, { ...limits, url, method, contentType, body });
    return { status, body: parseJson(text) };
  };
  async function call<T>(method: string, path: string, sent?: object): Promise<T | undefined> {
    const { status, body } = await send(method, path, sent);
    if (status === NOT_FOUND) return undefined;
    if (status >= 300) throw createFailure(`${method} ${path} failed with status ${status}: ${messageIn(body)}`);
    return body as T;
  }
  return { send, call, read: (path) => call('GET', path) };
}

/** Returns a client with the kubelet's current certificate. */
export function connectAsKubelet(caPem = readIfAny(NODE.ca) ?? ''): NodeApi {
  const pair = readIfAny(NODE.certificate);
  return connect({ ...mastersTrust(caPem), cert: pair, key: pair });
}

/** Returns the most specific message of a Status. */
export function messageIn(body: unknown): string {
  const status = body as { message?: string; details?: { causes?: { message?: string }[] } } | undefined;
  return String(status?.details?.causes?.[0]?.message ?? status?.message).slice(0, 500);
}
