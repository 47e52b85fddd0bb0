import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KINDS } from '../../../apiserver/api/kinds.ts';
import { olderVersionsOf } from '../../../apiserver/api/stored-versions/older-versions.ts';
import { readStoredObject } from '../../../apiserver/registry/stored-object.ts';
import { writeJson } from '../../../apiserver/scheme/exact-json.ts';
import { featuresOf, isAvailable } from '../../../apiserver/scheme/features.ts';
import { checkUpdate } from '../../../apiserver/store-check/check-object.ts';
import { kubernetesBytes, noKubernetesData } from './data.ts';

/** Kubernetes' own samples set every field of every version, in JSON and in protobuf. */
describe('older storage versions', { skip: noKubernetesData }, () => {
  /** Kubernetes 1.36 has no samples of these. */
  const WITHOUT_SAMPLE = /^api(extensions|registration)|v2beta2$|^(networking|storagemigration).*v1alpha1$|v1alpha3$/;
  for (const storage of KINDS.filter((one) => one.version === one.storageVersion)) {
    const { kind } = storage;
    for (const apiVersion of olderVersionsOf(storage).keys()) {
      // The samples of the second have fields that v1 has dropped.
      if (WITHOUT_SAMPLE.test(apiVersion) || kind === 'PodCertificateRequest') continue;
      it(`${apiVersion} ${kind} is understood completely in both encodings`, () => {
        const [json, protobuf] = ['json', 'pb'].map((extension) =>
          readStoredObject(storage, kubernetesBytes('golden', `${apiVersion.replace('/', '.')}.${kind}.${extension}`)),
        );
        assert.deepEqual([json?.unknown, protobuf?.unknown], [[], []]);
        assert.deepEqual(JSON.parse(writeJson(protobuf?.object)), JSON.parse(writeJson(json?.object)));
      });
    }
  }
});

/** That includes the fields behind feature gates, which an update must keep once an object has them. */
describe('an update keeps every field of the current version', { skip: noKubernetesData }, () => {
  for (const storage of KINDS.filter(
    (one) => one.stored && one.version === one.storageVersion && one.storageGroup === undefined,
  )) {
    // There is no sample of the first. The second is not a LoadBalancer, so an update clears that part of its status.
    if (storage.kind === 'APIService' || storage.kind === 'Service') continue;
    // The samples are those of 1.36.
    if (!isAvailable(featuresOf('1.36'), storage.availability ?? {})) continue;
    it(storage.kind, () => {
      const sample = kubernetesBytes('golden', `${storage.group || 'core'}.${storage.version}.${storage.kind}.pb`);
      const { object, unknown } = readStoredObject(storage, sample);
      assert.deepEqual(unknown, []);
      const found = checkUpdate(storage, object);
      // The samples are not valid objects.
      assert.equal(found?.problem ?? 'invalid', 'invalid', found?.fields?.join(', '));
    });
  }
});
