// An operator for chaos-init.test.ts. It needs a Secret, and changes nothing else until its Pod is ready.
// With --dials it fails as soon as that Pod is ready instead.
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

interface Shop {
  readonly metadata: { readonly deletionTimestamp?: string; readonly finalizers?: readonly string[] };
  readonly spec: {
    readonly loginSecret: string;
    readonly replicas: number;
    readonly reclaim?: string;
    readonly cpu?: string;
    readonly crashes?: boolean;
    readonly web?: { readonly cache?: boolean };
  };
  readonly status?: { readonly phase?: string; readonly conditions?: readonly { type: string; status: string }[] };
}

const { call, informer } = (await import(pathToFileURL('client.mjs').href)) as {
  call(method: string, path: string, body?: object): Promise<Shop | undefined>;
  informer(path: string, handlers: { onChange(): void }): Map<string, Shop>;
};
const [SHOPS, CORE] = ['/apis/example.com/v1/namespaces/default/shops', '/api/v1/namespaces/default'];
const dials = process.argv.includes('--dials');

async function ensure(resource: string, name: string, body: object | false): Promise<void> {
  const exists = (await call('GET', `${CORE}/${resource}/${name}`)) !== undefined;
  if (body && !exists) await call('POST', `${CORE}/${resource}`, { metadata: { name }, ...body });
  if (!body && exists) await call('DELETE', `${CORE}/${resource}/${name}`);
}

async function reconcile(shop: Shop): Promise<void> {
  const { metadata, spec } = shop;
  const finalize = (finalizers: readonly string[]): Promise<unknown> =>
    call('PUT', `${SHOPS}/corner`, { ...shop, metadata: { ...metadata, finalizers } });
  if (spec.crashes) process.exit(2);
  if (metadata.deletionTimestamp) {
    if (spec.reclaim === 'Delete') await ensure('configmaps', 'data', false);
    return void (await finalize([]));
  }
  if (!metadata.finalizers) return void (await finalize(['example.com/data']));
  if (!(await call('GET', `${CORE}/secrets/${spec.loginSecret}`))) throw new Error('no login');
  await ensure('pods', 'shop', {
    spec: { containers: [{ name: 'shop', image: 'shop', resources: { requests: { cpu: spec.cpu } } }] },
  });
  const isReady = pods
    .get('shop')
    ?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
  if (isReady && dials) throw new Error('dial tcp: network is unreachable');
  if (!isReady && !dials) return;
  await ensure('configmaps', 'data', {});
  await ensure('configmaps', 'follower', spec.replicas > 1 && {});
  await ensure('configmaps', 'cache', spec.web?.cache === true && {});
}

let isDue = false;
const onChange = (): void => {
  isDue = true;
};
const [shops, pods] = [informer(SHOPS, { onChange }), informer(`${CORE}/pods`, { onChange })];
for (; ; await sleep(100)) {
  const shop = shops.get('corner');
  if (shop === undefined || !isDue) continue;
  isDue = false;
  await reconcile(shop).catch((error: Error) => {
    console.error(`ERROR ${error.message}`);
    onChange();
  });
}
