import { join } from 'node:path';
import type { ConfigMap } from '../../../apiserver/api/core/config-map.ts';
import { readPem } from '../../../config/files.ts';
import { createFailure } from '../../../config/usage-error.ts';
import type { Access } from '../../../kube-client/access.ts';
import type { HttpResponse, NoResponse } from '../../../kube-client/connections.ts';
import { askUsage } from '../../../kube-client/usage/ask.ts';
import type { Host } from '../../host/host.ts';
import { type MasterMachine, type MasterPaths, requireRecord } from './directory.ts';
import { MASTER_REQUEST } from './limits.ts';
import { parseJson } from './store.ts';

export const NOT_FOUND = 404;
export const CONFLICT = 409;
/** Maximum number of attempts to write a ConfigMap that other programs change concurrently. */
const MAX_ATTEMPTS = 10;

/** Calls the API, and returns the response; undefined for the `tolerated` status. Errors: ExitError. */
export type Api = <T>(
  method: string,
  path: string,
  options?: { readonly body?: object; readonly tolerated?: number },
) => Promise<T | undefined>;

/** Returns a client for the master's own API, authenticated as the administrator. Errors: UsageError. */
export function apiOf(machine: MasterMachine): Api {
  const { apiUrl } = requireRecord(machine);
  const access = adminAccess(machine);
  return async (method, path, { body, tolerated } = {}) => {
    const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const request = { ...MASTER_REQUEST, url: apiUrl + path, method, contentType, body };
    const { status, text } = await machine.send(access, request).catch((error: Error) => {
      throw createFailure(`cannot reach the API server at ${apiUrl}: ${error.message}`);
    });
    if (status === tolerated) return undefined;
    if (status >= 300)
      throw createFailure(`${method} ${path} failed with status ${status}: ${messageIn(text).slice(0, 500)}`);
    return JSON.parse(text);
  };
}

/** Reads the CA and the administrator's certificate. Errors: UsageError. */
export function adminAccess({ pki, files }: MasterPaths): Access {
  const read = (name: string): string => readPem(join(pki, name), '--data-dir', files);
  return { ca: read('ca.crt'), cert: read('admin.crt'), key: read('admin.key') };
}

/** Returns the message of a Status, or else the whole text. */
function messageIn(text: string): string {
  try {
    return String(JSON.parse(text).message ?? text);
  } catch {
    return text;
  }
}

type Data = Readonly<Record<string, string>>;

/** Replaces the data of the ConfigMap `NAMESPACE/NAME`, if it exists. Errors: ExitError. */
export async function editConfigMap(api: Api, key: string, edit: (data: Data) => Data | Promise<Data>): Promise<void> {
  const path = `/api/v1/namespaces/${key.replace('/', '/configmaps/')}`;
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    const current = await api<ConfigMap>('GET', path, { tolerated: NOT_FOUND });
    if (current === undefined) return;
    const body = { ...current, data: await edit(current.data ?? {}) };
    if ((await api('PUT', path, { body, tolerated: CONFLICT })) !== undefined) return;
  }
  throw createFailure(`cannot update ${key}, because another program keeps changing it`);
}

/** Asks an API server who uses it. */
export function askUsageOf(
  { send }: Host,
  access: Access,
  request: Parameters<typeof askUsage>[1],
): ReturnType<typeof askUsage> {
  const parse = ({ status, text }: HttpResponse) => ({ status, body: parseJson(text) });
  return askUsage({ sendTo: (sent) => send(access, sent).then(parse, (error: NoResponse) => error) }, request);
}
