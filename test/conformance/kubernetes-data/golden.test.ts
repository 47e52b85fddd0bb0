import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tokenRequest } from '../../../apiserver/api/authentication/token-request.ts';
import { scale } from '../../../apiserver/api/autoscaling/scale.ts';
import { OLD_VERSIONS } from '../../../apiserver/api/old-versions.ts';
import { documentInProtobuf } from '../../../apiserver/handlers/protobuf.ts';
import { conform, decodeBody, type WantedKind } from '../../../apiserver/scheme/decode.ts';
import { decodeEnvelope, encodeEnvelope } from '../../../apiserver/scheme/envelope.ts';
import { writeJson } from '../../../apiserver/scheme/exact-json.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { deleteOptions, status } from '../../../apiserver/scheme/meta-v1.ts';
import type { Schema } from '../../../apiserver/scheme/schema.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';
import { defaultKinds } from '../../apiserver/services.ts';
import { kubernetesBytes, kubernetesJson, noKubernetesData } from './data.ts';

const core = (kind: string, schema: Schema): WantedKind => ({ group: '', version: 'v1', kind, schema, builtIn: true });
const kinds: readonly WantedKind[] = [
  // There are no golden encodings of these two.
  ...defaultKinds().filter(({ kind }) => !['CustomResourceDefinition', 'APIService'].includes(kind)),
  { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest', schema: tokenRequest, builtIn: true },
  { group: 'autoscaling', version: 'v1', kind: 'Scale', schema: scale, builtIn: true },
  ...OLD_VERSIONS,
  core('DeleteOptions', deleteOptions),
  core('Status', status),
];

for (const kind of kinds) {
  const name = `${kind.group === '' ? 'core' : kind.group}.${kind.version}.${kind.kind}`;

  test(`${name}: the golden protobuf decodes to the golden JSON, and encodes back to the same bytes`, {
    skip: noKubernetesData,
  }, () => {
    const expected = kubernetesJson('golden', `${name}.json`) as KubeObject;
    const bytes = kubernetesBytes('golden', `${name}.pb`);
    const opened = decodeEnvelope(bytes, () => kind.schema);
    const object = { kind: opened.kind, apiVersion: opened.apiVersion, ...opened.object };
    assert.deepEqual(object, expected);
    assert.deepEqual(Buffer.from(encodeEnvelope(expected, kind.schema)), bytes);
    const transcoded = documentInProtobuf(Buffer.from(writeJson(expected)), kind.schema);
    assert.deepEqual(
      decodeEnvelope(transcoded, () => kind.schema),
      opened,
    );
  });

  test(`${name}: the golden JSON has no field that is unknown or of another type`, { skip: noKubernetesData }, () => {
    const expected = kubernetesJson('golden', `${name}.json`) as KubeObject;
    const { object, faults } = conform(structuredClone(expected), { ...kind, ...groupOf(expected) });
    assert.deepEqual(faults, []);
    assert.deepEqual(object, expected);
  });
}

/** Options have the group and version of the resource that they are used with. */
function groupOf(object: KubeObject): { readonly group: string; readonly version: string } {
  const [group, version] = `/${object.apiVersion}`.split('/').slice(-2) as [string, string];
  return { group, version };
}

test('truncated or overwritten protobuf causes at most a rejection', { skip: noKubernetesData }, () => {
  const wanted = kinds.find((kind) => kind.kind === 'ClusterRole') as WantedKind;
  const bytes = kubernetesBytes('golden', 'rbac.authorization.k8s.io.v1.ClusterRole.pb');
  for (let i = 0; i < bytes.length; i += 3) {
    for (const broken of [
      bytes.subarray(0, i),
      Buffer.concat([bytes.subarray(0, i), Buffer.from([0xff]), bytes.subarray(i + 1)]),
    ]) {
      try {
        finish(decodeBody(broken, 'protobuf', wanted));
      } catch (error) {
        assert.equal((error as { code?: number }).code, 400, String(error));
      }
    }
  }
});
