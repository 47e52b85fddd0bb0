import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { freePorts } from '../../../io/node/free-ports.ts';
import { KEELSON, temporaryFolder } from '../../kit/cluster.ts';
import { type Store, startKeelson } from '../../kit/etcd.ts';
import { eventually, type Running, start } from '../../kit/process.ts';
import { KUBE_APISERVER, KubeApi, type KubeApiserver, startKubeApiserver, TOKEN } from './kit.ts';

/**
 * A kube-apiserver and a Keelson API server on one store, with the same key file: each reads the other's encrypted
 * data.
 */

const key = (): string => `{ keys: [{ name: one, secret: ${randomBytes(32).toString('base64')} }] }`;
const CONFIGURATION = `
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - { resources: [secrets], providers: [{ aesgcm: ${key()} }] }
  - { resources: [configmaps], providers: [{ secretbox: ${key()} }] }
  - { resources: [serviceaccounts], providers: [{ aescbc: ${key()} }] }
`;

describe('a store with encrypted values', { skip: KUBE_APISERVER === undefined, concurrency: false }, () => {
  let folder: { readonly path: string; remove(): Promise<void> };
  let store: Store;
  let kube: KubeApiserver;
  let keelson: Running;
  let api: KubeApi;

  before(async () => {
    folder = await temporaryFolder();
    const [file, tokens] = [join(folder.path, 'encryption.yaml'), join(folder.path, 'tokens')];
    await writeFile(file, CONFIGURATION, { mode: 0o600 });
    await writeFile(tokens, `${TOKEN},admin,admin,system:masters\n`, { mode: 0o600 });
    store = await startKeelson(join(folder.path, 'store'), 1);
    const flag = `--encryption-provider-config=${file}`;
    kube = await startKubeApiserver(join(folder.path, 'kube'), store.clientUrls, [flag]);
    const [port = 0] = await freePorts(1);
    keelson = start(KEELSON, [
      'apiserver',
      ...[`--etcd-servers=${store.clientUrls.join(',')}`, flag, `--token-auth-file=${tokens}`],
      ...['--bind-address=127.0.0.1', `--secure-port=${port}`, `--cert-dir=${join(folder.path, 'keelson')}`],
    ]);
    api = new KubeApi(port);
    const isReady = async () => ((await api.call('GET', '/readyz')).status === 200 ? true : undefined);
    await eventually('the API server is ready', () => isReady().catch(() => undefined), { timeoutMs: 30_000 });
  });
  after(async () => {
    api?.close();
    await keelson?.stop();
    await kube?.stop();
    await store?.stop();
    await folder?.remove();
  });

  for (const [plural, kind] of Object.entries({ secrets: 'Secret', configmaps: 'ConfigMap' })) {
    test(`${plural} of one are read by the other`, { timeout: 60_000 }, async () => {
      const path = `/api/v1/namespaces/default/${plural}`;
      const of = (name: string) => ({ apiVersion: 'v1', kind, metadata: { name }, data: { word: 'a2VlbA==' } });
      assert.equal((await kube.api.call('POST', path, of('theirs'))).status, 201);
      assert.equal((await api.call('POST', path, of('ours'))).status, 201);
      for (const server of [kube.api, api]) {
        const { body } = await server.call('GET', path);
        const words = (body.items ?? []).filter(({ data }) => data?.['word'] === 'a2VlbA==');
        assert.deepEqual(
          words.map(({ metadata }) => metadata?.name),
          ['ours', 'theirs'],
        );
      }
    });
  }
});
