import assert from 'node:assert/strict';
import type { Answer } from '../apiserver/kit/server.ts';
import { comparable, crd, isSettled, SHOP, SHOP_RESOURCES } from '../history/shop.ts';
import { KEELSON, type Kubectl } from '../kit/cluster.ts';
import { type RunResult, run } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

export type Objects = Readonly<Record<string, Answer['body']>>;

export const keelson = (kubeconfig: string, ...args: readonly string[]): Promise<RunResult> =>
  run(process.execPath, [KEELSON, ...args], { env: { KUBECONFIG: kubeconfig }, timeoutMs: 120_000 });

/** Returns the output of a command that must succeed. */
export async function succeeds(result: Promise<RunResult>): Promise<string> {
  const { code, stdout, stderr } = await result;
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  return stdout;
}

/** Starts the application in the namespace `shop`. */
export async function openShop(kubectl: Kubectl): Promise<void> {
  await kubectl.ok(['create', '-f', '-'], JSON.stringify(crd('orders', 'Order')));
  await kubectl.ok(['create', 'namespace', 'shop']);
  await kubectl.ok(['wait', '--for=condition=Established', 'crd/orders.acme.io', '--timeout=60s']);
  const list = { apiVersion: 'v1', kind: 'List', items: SHOP.map(([, , object]) => object) };
  await kubectl.ok(['apply', '-n', 'shop', '-f', '-'], JSON.stringify(list));
}

/** Returns the application's objects, with its namespace and volume, once the controllers are done. */
export function settledShop(kubectl: Kubectl): Promise<Objects> {
  const resources = [...SHOP_RESOURCES.map(([, plural]) => plural), 'persistentvolumes', 'namespaces'].join(',');
  const read = async (): Promise<Objects> => {
    const { items } = JSON.parse(
      await kubectl.ok(['get', resources, '-n', 'shop', '-o', 'json', '--show-managed-fields']),
    );
    const objects: Record<string, Answer['body']> = {};
    for (const item of items) {
      const plural = item.kind.toLowerCase().replace(/s?$/, 's');
      if (plural !== 'namespaces' || item.metadata.name === 'shop')
        objects[`${plural}/${item.metadata.name}`] = comparable(
          plural === 'persistentvolumeclaims' ? withoutUse(item) : item,
        );
    }
    return objects;
  };
  const check = async (): Promise<Objects | undefined> => (isSettled(await read()) ? read() : undefined);
  return eventually('the application runs', check, { timeoutMs: 120_000, everyMs: 500 });
}

/** Drops the condition `Unused`, which changes twice when a claim returns before its Pod, and the record of that write. */
function withoutUse({ metadata, status, ...claim }: Answer['body']): Answer['body'] {
  const managedFields = metadata.managedFields.filter((entry: object) => !JSON.stringify(entry).includes('Unused'));
  const conditions = (status.conditions ?? []).filter(({ type }: { readonly type: string }) => type !== 'Unused');
  return { ...claim, metadata: { ...metadata, managedFields }, status: { ...status, conditions } };
}

/** Deletes the namespace, and waits until its volume is gone too. */
export async function removeShop(kubectl: Kubectl): Promise<void> {
  await kubectl.ok(['delete', 'namespace', 'shop', '--wait=false']);
  const isGone = async (): Promise<true | undefined> =>
    /persistentvolume\/|namespace\/shop/.test(await kubectl.ok(['get', 'pv,ns', '-o', 'name'])) ? undefined : true;
  await eventually('the namespace is gone', isGone, { timeoutMs: 120_000, everyMs: 500 });
}
