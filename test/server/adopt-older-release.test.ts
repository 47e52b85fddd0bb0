import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unencrypted } from '../../apiserver/store/encryption/encryption.ts';
import { rangeOf } from '../../apiserver/store/range-request.ts';
import { utf8Text } from '../../base/bytes.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { findLosses, withOlderRevisions } from '../../server/kubeadm/older-release.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';

const REVISION = '/registry/controllerrevisions/default/a';

async function storeWith(objects: Readonly<Record<string, object>>, minor: number) {
  const kv = new MemoryKv();
  for (const [key, object] of Object.entries(objects))
    await kv.put({ ...EMPTY_PUT_REQUEST, key, value: Buffer.from(JSON.stringify(object)) });
  const said: string[] = [];
  const print = (line: string): void => void said.push(line);
  return { kv, said, reader: { prefix: '/registry', transformerOf: unencrypted, minor, print } };
}

const dataOf = (metadata: object, spec: object) => ({ spec: { template: { $patch: 'replace', metadata, spec } } });
const ephemeral = (metadata: object) => ({
  volumes: [{ ephemeral: { volumeClaimTemplate: { metadata } }, name: 'v' }],
});
const [TIME, LABELS] = [{ creationTimestamp: null }, { labels: { app: 'db' } }];

const CASES = [
  [
    '1.33 gets null times',
    33,
    'StatefulSet',
    dataOf(LABELS, ephemeral({})),
    dataOf({ ...TIME, ...LABELS }, ephemeral(TIME)),
  ],
  ['1.33 lacks the fields of 1.34', 33, 'DaemonSet', dataOf({}, { hostnameOverride: 'a' }), dataOf(TIME, {})],
  ['1.34 has them', 34, 'DaemonSet', dataOf({}, { hostnameOverride: 'a' }), dataOf({}, { hostnameOverride: 'a' })],
  [
    '1.34 lacks those of 1.36',
    34,
    'StatefulSet',
    dataOf({}, { schedulingGroup: { podGroupName: 'a' } }),
    dataOf({}, {}),
  ],
  ["another controller's revision stays", 33, 'VirtualMachine', dataOf({}, {}), dataOf({}, {})],
] as const;

for (const [name, minor, kind, data, exported] of CASES)
  test(`the exported revisions: ${name}`, async () => {
    const metadata = { name: 'a', ownerReferences: [{ apiVersion: 'apps/v1', kind, name: 'a', uid: '1' }] };
    const revision = { kind: 'ControllerRevision', apiVersion: 'apps/v1', metadata, data, revision: 1 };
    const { kv, reader } = await storeWith({ [REVISION]: revision, [`${REVISION}-broken`]: [] }, minor);
    const read = async (): Promise<string> => {
      const [text = ''] = (await kv.range(rangeOf({ key: REVISION }))).kvs.map((row) =>
        utf8Text(decodeKeyValue(row).value),
      );
      return /"data":(.*),"revision"/.exec(text)?.[1] ?? '';
    };
    assert.equal(await withOlderRevisions(kv, reader, read), JSON.stringify(exported));
    // Keelson's controllers must still recognize it if the export is undone.
    assert.equal((await read()).replace(/"creationTimestamp":null,?/g, ''), JSON.stringify(data));
  });

test('an export names the objects that an older release reads in part, or not at all', async () => {
  const template = (name: string, spec: object) => ({
    kind: 'PodTemplate',
    apiVersion: 'v1',
    metadata: { name },
    template: { spec },
  });
  const { kv, reader } = await storeWith(
    {
      '/registry/deviceclasses/gpu': {
        kind: 'DeviceClass',
        apiVersion: 'resource.k8s.io/v1',
        metadata: { name: 'gpu' },
      },
      '/registry/podtemplates/default/new': template('new', { hostnameOverride: 'a' }),
      '/registry/podtemplates/default/old': template('old', { hostname: 'a' }),
    },
    33,
  );
  assert.deepEqual(await findLosses(kv, reader), [
    '/registry/deviceclasses/gpu: Kubernetes 1.33 cannot read it',
    '/registry/podtemplates/default/new: Kubernetes 1.33 drops hostnameOverride',
  ]);
});
