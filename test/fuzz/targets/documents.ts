import assert from 'node:assert/strict';
import { pod } from '../../../apiserver/api/core/pod.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { JSON_PATCH, MERGE_PATCH, readPatch, STRATEGIC } from '../../../apiserver/handlers/patch-types.ts';
import { HTTP_LIMITS } from '../../../apiserver/http/limits.ts';
import { writeJson } from '../../../apiserver/scheme/exact-json.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { parseJson, TextError } from '../../../apiserver/scheme/json-text.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';
import { repeat, type Target } from '../harness.ts';

/** An object with maps, lists, quantities, times and unions. */
export const POD: KubeObject = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: 'a',
    labels: { b: 'c' },
    finalizers: ['f'],
    creationTimestamp: '2024-02-29T12:34:56Z',
    managedFields: [{ fieldsV1: { 'f:spec': {} } }],
  },
  spec: {
    activeDeadlineSeconds: 300,
    containers: [{ name: 'a', resources: { limits: { cpu: '500m' } }, livenessProbe: { tcpSocket: { port: 80 } } }],
    securityContext: { supplementalGroups: [1, 2], runAsNonRoot: true },
    volumes: [{ name: 'v', emptyDir: {} }],
  },
};

const patchTarget = (type: string, samples: readonly string[]): Target => ({
  samples,
  maxLength: HTTP_LIMITS.maxBodyBytes,
  errors: [ApiError],
  run(text) {
    const current = structuredClone(POD);
    writeJson(
      finish(readPatch(type, Buffer.from(text), { fieldValidation: 'Warn', maxValues: 100_000 })).apply(current, pod),
    );
    assert.deepEqual(current, POD);
    assert.deepEqual(Object.keys(Object.prototype), []);
  },
});

/** Request bodies in JSON. */
export const DOCUMENT_TARGETS: Readonly<Record<string, Target>> = {
  json: {
    samples: [writeJson(POD), '{"a":[1.0,-2e3,9223372036854775807,null],"a":"\\ud83d\\n\\""}'],
    maxLength: HTTP_LIMITS.maxBodyBytes,
    errors: [TextError],
    run(text) {
      const written = writeJson(parseJson(Buffer.from(text).toString()).value);
      assert.equal(writeJson(parseJson(written).value), written);
    },
    pumps: [repeat(['', '[', '1', ']']), repeat(['{', '"a":1,', '"a":1}']), repeat(['"', '\\"'])],
  },
  'json-patch': patchTarget(JSON_PATCH, [
    '[{"op":"add","path":"/spec/containers/-","value":{"a":[1]}},{"op":"remove","path":"/spec/volumes/0"}]',
    '[{"op":"copy","from":"/spec","path":"/spec/a~1b"},{"op":"move","from":"/metadata/labels","path":"/b"}]',
    '[{"op":"test","path":"/kind","value":"Pod"},{"op":"replace","path":"","value":{}}]',
  ]),
  'merge-patch': patchTarget(MERGE_PATCH, ['{"metadata":{"labels":{"b":null,"c":"d"}},"spec":{"volumes":[{}]}}']),
  'strategic-patch': patchTarget(STRATEGIC, [
    '{"spec":{"$setElementOrder/containers":[{"name":"b"},{"name":"a"}],"containers":[{"name":"b"}]}}',
    '{"spec":{"containers":[{"name":"a","$patch":"delete"}],"volumes":[{"name":"v","$retainKeys":["name"]}]}}',
    '{"metadata":{"$deleteFromPrimitiveList/finalizers":["f"],"finalizers":["g","h"],"labels":{"$patch":"replace"}}}',
  ]),
};
