import assert from 'node:assert/strict';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Prng } from '../../../base/prng.ts';
import { type Send, sendTo, startWholeServer, type WholeServer } from '../../apiserver/kit/server.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { type Store, startKeelson } from '../../kit/etcd.ts';
import { ADMIN_TOKEN } from '../../kit/kubernetes.ts';
import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { KUBE_APISERVER, type KubeApiserver, startKubeApiserver } from './kit.ts';
import { agrees, drawLife, KINDS, observe, WIDGETS } from './watch-events.ts';

const LIVES = IS_RELEASE_RUN ? 25 : 12;
const SEED = Number(process.env['KEELSON_SEED'] ?? 1);

/** A response shows only the last state of a request that writes several. Controllers act on all of them. */
describe('a watcher sees the same events as on kube-apiserver', { skip: KUBE_APISERVER === undefined }, () => {
  let folder: { readonly path: string; remove(): Promise<void> };
  let store: Store;
  let kube: KubeApiserver;
  let keelson: WholeServer;
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  const real: Send = (method, path, body, headers) =>
    sendTo(`https://127.0.0.1:${kube.api.port}`, agent, {
      method,
      path,
      body,
      headers: { authorization: `Bearer ${ADMIN_TOKEN}`, ...headers },
    });

  before(async () => {
    folder = await temporaryFolder();
    store = await startKeelson(join(folder.path, 'store'), 1);
    // With its cache, it may decide on an outdated object, and forgets events after 75 s.
    const flags = ['--watch-cache=false', '--etcd-compaction-interval=0'];
    kube = await startKubeApiserver(join(folder.path, 'kube'), store.clientUrls, flags);
    keelson = await startWholeServer();
    for (const send of [real, keelson.send])
      assert.equal((await send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', WIDGETS)).code, 201);
  });
  after(async () => {
    agent.destroy();
    await keelson?.close();
    await kube?.stop();
    await store?.stop();
    await folder?.remove();
  });

  for (const [index, kind] of KINDS.entries())
    it(`${index}: ${kind.object.kind}`, async () => {
      const prng = new Prng(SEED * KINDS.length + index);
      const names = Array.from({ length: LIVES }, (_, i) => `life-${index}-${i}`);
      const lives = new Map(names.map((name) => [name, drawLife(kind, name, prng)]));
      const [actual, expected] = await Promise.all([observe(keelson.send, kind, lives), observe(real, kind, lives)]);
      const differences = names
        .filter((name) => !agrees(actual.get(name), expected.get(name)))
        .map((name) =>
          JSON.stringify(
            {
              calls: lives.get(name)?.map((call) => JSON.stringify(call.slice(0, 3))),
              keelson: actual.get(name),
              real: expected.get(name),
            },
            null,
            1,
          ),
        );
      assert.ok(differences.length === 0, `${differences.length} lives differ:\n${differences.slice(0, 2).join('\n')}`);
    });
});
