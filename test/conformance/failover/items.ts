/** Reads and writes the items that a client works on, without that client's library. */

import assert from 'node:assert/strict';
import { sendOnce } from '../../../kube-client/connections.ts';
import type { Machine } from '../../kit/masters.ts';

/** Values by the names of their items. */
export type Values = Readonly<Record<string, string>>;

/** Each call throws unless the master acknowledges it, and can be repeated. */
export interface Items {
  put(master: Machine, name: string, value: string): Promise<unknown>;
  remove(master: Machine, name: string): Promise<unknown>;
  read(master: Machine, field: 'value' | 'copy'): Promise<Values>;
}

interface Item {
  readonly metadata: { readonly name: string };
  readonly data: Values;
}

const CALL = { timeoutMs: 30_000 };

export const configMapsIn = (namespace: string): Items =>
  objectsAt(`/api/v1/namespaces/${namespace}/configmaps`, { apiVersion: 'v1', kind: 'ConfigMap' });

export const widgetsIn = (namespace: string): Items =>
  objectsAt(`/apis/example.com/v1/namespaces/${namespace}/widgets`, { apiVersion: 'example.com/v1', kind: 'Widget' });

function objectsAt(path: string, type: object): Items {
  return {
    async put(master, name, value) {
      const { status, text } = await sendOnce(master.credentials(), {
        url: `${master.url}${path}/${name}?fieldManager=test&force=true`,
        method: 'PATCH',
        contentType: 'application/apply-patch+yaml',
        body: { ...type, metadata: { name, labels: { item: 'true' } }, data: { value } },
        ...CALL,
      });
      assert.ok(status < 300, text);
    },
    async remove(master, name) {
      const { code, body } = await master.send('DELETE', `${path}/${name}`);
      assert.ok(code === 200 || (body.details?.name === name && code === 404), JSON.stringify(body));
    },
    async read(master, field) {
      const { code, body } = await master.send('GET', `${path}?labelSelector=item`);
      assert.equal(code, 200);
      return Object.fromEntries(body.items.map(({ metadata, data }: Item) => [metadata.name, data[field]]));
    },
  };
}

export function keysIn(namespace: string): Items {
  const keyOf = (name: string): string => btoa(`/${namespace}/value/${name}`);
  return {
    put: (master, name, value) => callStore(master, 'put', { key: keyOf(name), value: btoa(value) }),
    remove: (master, name) => callStore(master, 'deleterange', { key: keyOf(name) }),
    async read(master, field) {
      const folder = `/${namespace}/${field}`;
      const { kvs = [] } = await callStore(master, 'range', { key: btoa(`${folder}/`), range_end: btoa(`${folder}0`) });
      return Object.fromEntries(kvs.map(({ key, value }) => [atob(key).slice(folder.length + 1), atob(value)]));
    },
  };
}

interface StoreResponse {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly { readonly key: string; readonly value: string }[];
}

export async function readRevision(master: Machine): Promise<number> {
  return Number((await callStore(master, 'range', { key: btoa('/') })).header.revision);
}

async function callStore(master: Machine, method: string, body: object): Promise<StoreResponse> {
  const request = { url: `${master.clientUrl}/v3/kv/${method}`, method: 'POST', body, ...CALL };
  const { status, text } = await sendOnce(master.credentials('store-client', 'store-ca'), request);
  assert.equal(status, 200, text);
  return JSON.parse(text);
}
