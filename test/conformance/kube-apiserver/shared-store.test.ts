import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { KINDS } from '../../../apiserver/api/kinds.ts';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { featuresOf } from '../../../apiserver/scheme/features.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/scheme/json.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { changed } from '../../apiserver/cases/case.ts';
import { tablesOf } from '../../apiserver/cases/tables.ts';
import { startWholeServer, type WholeServer } from '../../apiserver/kit/server.ts';
import { KEELSON, temporaryFolder } from '../../kit/cluster.ts';
import { type Store, startKeelson } from '../../kit/etcd.ts';
import { run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { KUBE_APISERVER, type KubeApiserver, startKubeApiserver } from './kit.ts';
import { releaseOfProgram } from './release.ts';
import { CRDS, crdOf, OTHER_OBJECTS } from './shared-objects.ts';

/** A kube-apiserver and an API server of Keelson share a store. Neither may change what the other wrote. */

/** The objects include webhooks, policies and quotas, which must not act on the others. */
const DISABLED = [
  ...['MutatingAdmissionWebhook', 'ValidatingAdmissionWebhook', 'MutatingAdmissionPolicy', 'ValidatingAdmissionPolicy'],
  ...['ServiceAccount', 'ResourceQuota', 'LimitRanger'],
];
const MERGE = { 'content-type': 'application/merge-patch+json' };
const SLOW = { timeout: 600_000 };

/** Returns the fields that a user declared, without metadata and status, which controllers change. */
const declared = ({ metadata: _, status: __, ...rest }: KubeObject): JsonObject => rest;

/** Servers differ in which unset fields they show as null, and in whether they show the empty name of a reference. */
const withoutUnset = (object: KubeObject): unknown =>
  JSON.parse(
    JSON.stringify(object, (name, value) => (name === 'name' && value === '' ? undefined : (value ?? undefined))),
  );

function withoutWriteTraces({ metadata, ...rest }: KubeObject): JsonObject {
  const { resourceVersion: _, managedFields: __, generation: _g, labels, ...kept } = metadata ?? {};
  const { rewritten: ___, ...others } = labels ?? {};
  return { ...rest, metadata: { ...kept, labels: others } };
}

describe('a store shared with a kube-apiserver', { skip: KUBE_APISERVER === undefined, concurrency: false }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let store: Store;
  let kube: KubeApiserver;
  let kv: KvClient;
  let keelson: WholeServer;
  /** The answers of the kube-apiserver to the creations, by path. */
  const created = new Map<string, KubeObject>();

  async function real(method: string, path: string, body?: object): Promise<{ code: number; body: KubeObject }> {
    const answer = await kube.api.call(method, path, body);
    return { code: answer.status, body: answer.body as KubeObject };
  }

  async function create(path: string, object: JsonObject): Promise<boolean> {
    const { code, body } = await real('POST', path, object);
    if (code === 201) created.set(`${path}/${body.metadata?.name}`, body);
    return code === 201;
  }

  /** Creates the valid objects among the recorded cases, which vary most fields of most kinds. */
  async function createCases(judge: WholeServer): Promise<void> {
    const tables = tablesOf(releaseOfProgram(KUBE_APISERVER))
      .map(([, table]) => table)
      .filter(
        ({ group, plugins, ranges, rules, until }) =>
          !['apply', 'cel', 'policies', 'admission'].includes(group) && !(plugins ?? ranges ?? rules ?? until),
      );
    await forEachBounded(tables, 4, async ({ path, kind, base, needs = [], create: cases = [], existing }) => {
      for (const [at, object] of needs) await create(at, object);
      const { name = '' } = (base as KubeObject).metadata ?? {};
      if ((await create(path, base)) && existing !== undefined)
        await real('PUT', `${path}/${name}/status`, changed((await real('GET', `${path}/${name}`)).body, existing));
      // Another APIService could take over a built-in group.
      for (const [i, changes] of kind === 'APIService' ? [] : cases.entries()) {
        const object = changed(base, { 'metadata.name': `${name}-${i}`, ...changes });
        // kube-apiserver accepts objects that later corrections reject, and one invalid case makes it panic.
        if ((await judge.send('POST', `${path}?dryRun=All`, object)).code === 201) await create(path, object);
      }
    });
  }

  before(async () => {
    folder = await temporaryFolder();
    store = await startKeelson(join(folder.path, 'store'), 1);
    const flags = [`--disable-admission-plugins=${DISABLED}`, '--event-ttl=1h', '--etcd-compaction-interval=0'];
    kube = await startKubeApiserver(join(folder.path, 'kube'), store.clientUrls, [
      ...flags,
      ...['--service-cluster-ip-range=10.96.0.0/16', '--allow-privileged'],
    ]);
    for (const [path, object] of OTHER_OBJECTS)
      await eventually(`an object in ${path}`, async () => (await create(path, object)) || undefined, {
        timeoutMs: 60_000,
      });
    const admission = { enable: [], disable: DISABLED };
    const tuning = { features: featuresOf(releaseOfProgram(KUBE_APISERVER)) };
    const judge = await startWholeServer({ admission, tuning });
    await createCases(judge).finally(() => judge.close());
    kv = connectKvClient({ endpoints: store.clientUrls });
    keelson = await startWholeServer({ kv, admission, tuning });
  }, SLOW);
  after(async () => {
    await keelson?.close();
    await kv?.close();
    await kube?.stop();
    await store?.stop();
    await folder?.remove();
  });

  test('has an object of every kind that both servers store', SLOW, async () => {
    const kinds = new Set([...created.values()].map(({ kind }) => kind));
    for (const { group, version, kind, plural } of KINDS.filter((one) => one.stored && !kinds.has(one.kind))) {
      const path = `${group === '' ? '/api' : `/apis/${group}`}/${version}/${plural}`;
      assert.equal((await real('GET', path)).code, 404, `no ${kind} was created`);
    }
  });

  test('passes check-store', SLOW, async () => {
    const release = `--emulated-version=${releaseOfProgram(KUBE_APISERVER)}`;
    const args = [KEELSON, 'check-store', `--endpoints=${store.clientUrls}`, release, '-o', 'json'];
    const { code, stdout } = await run(process.execPath, args, { timeoutMs: SLOW.timeout });
    const { objects, findings } = JSON.parse(stdout) as { objects: number; findings: unknown[] };
    assert.deepEqual([findings, code], [[], 0]);
    assert.ok(objects >= created.size);
  });

  test('is read and rewritten by Keelson, and then reads the same', SLOW, async (t) => {
    const failures: string[] = [];
    // A controller of either server may write in between. Then the object is taken again.
    const rewrite = async (path: string, original: KubeObject): Promise<boolean> => {
      const { body: theirs } = await real('GET', path);
      const { body: ours } = await keelson.send('GET', path);
      const { resourceVersion } = theirs.metadata ?? {};
      if (ours.kind !== 'Status' && ours.metadata.resourceVersion !== resourceVersion) return false;
      // Keelson omits the empty status that a CSINode has from 1.37.
      const { status = ours.kind === 'CSINode' ? theirs['status'] && {} : undefined } = ours;
      assert.deepEqual(withoutUnset({ ...ours, status }), withoutUnset(theirs));
      const patch = { metadata: { resourceVersion, labels: { rewritten: `at-${resourceVersion}` } } };
      const written = await keelson.send('PATCH', path, patch, MERGE);
      if (written.code === 409) return false;
      assert.equal(written.code, 200, written.body.message);
      const { body: again } = await real('GET', path);
      assert.deepEqual(declared(again), declared(original));
      if (again.metadata?.resourceVersion !== written.body.metadata.resourceVersion) return false;
      assert.deepEqual(withoutWriteTraces(again), withoutWriteTraces(theirs));
      return true;
    };
    await forEachBounded([...created], 4, async ([path, original]) => {
      try {
        for (let attempt = 1; !(await rewrite(path, original)); attempt++) assert.ok(attempt < 10, 'it keeps changing');
      } catch (error) {
        failures.push(`${path}: ${error}`);
      }
    });
    t.diagnostic(`${created.size} objects`);
    assert.deepEqual(failures, []);
  });

  test('loses nothing while both servers write', SLOW, async () => {
    const ROUNDS = 8;
    const shared = OTHER_OBJECTS.map(([path, object]) => `${path}/${(object as KubeObject).metadata?.name}`);
    const increment = async (send: typeof real, path: string): Promise<void> => {
      for (;;) {
        const { body } = await send('GET', path);
        const count = String(Number(body.metadata?.labels?.['count'] ?? 0) + 1);
        const { code, body: answer } = await send('PUT', path, changed(body, { 'metadata.labels.count': count }));
        if (code !== 409) return assert.equal(code, 200, `${path}: ${answer['message']}`);
      }
    };
    const write = async (send: typeof real, group: string): Promise<void> => {
      for (let round = 0; round < ROUNDS; round++) {
        const { code, body } = await send('POST', CRDS, crdOf(`r${round}.${group}`));
        assert.equal(code, 201);
        created.set(`${CRDS}/${body.metadata?.name}`, body);
        await Promise.all(shared.map((path) => increment(send, path)));
      }
    };
    await Promise.all([write(real, 'theirs.example'), write(keelson.send, 'ours.example')]);
    for (const [path, original] of [...created].filter(([at]) => at.startsWith(CRDS) || shared.includes(at))) {
      for (const send of [real, keelson.send]) {
        const { body } = await send('GET', path);
        assert.deepEqual(declared(body), declared(original), path);
        if (shared.includes(path)) assert.equal(body.metadata?.labels?.['count'], String(2 * ROUNDS), path);
      }
    }
  });
});
