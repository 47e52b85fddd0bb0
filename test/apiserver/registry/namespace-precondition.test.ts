import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { admissionChain } from '../../../apiserver/admission/chain.ts';
import type { AdmissionRequest } from '../../../apiserver/admission/plugin.ts';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { namespaces } from '../../../apiserver/api/core/namespace.ts';
import { alwaysAllow } from '../../../apiserver/authz/modes.ts';
import { controllerRegistries } from '../../../apiserver/controller-runner/controller-registry.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { namespacePrecondition } from '../../../apiserver/registry/namespace-precondition.ts';
import { type KubeObject, textAt } from '../../../apiserver/scheme/json.ts';
import { Prng } from '../../../base/prng.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { makeRegistry } from '../kit/api.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

/** Writes of a server whose cache is behind, in a namespace that has changed. */
describe('a create is bound to its namespace as it was seen', { timeout: 20_000 }, () => {
  let kv: MemoryKv;
  let made: ReturnType<typeof makeRegistry>;
  let seen: KubeObject;
  let looks: number;

  beforeEach(async () => {
    kv = new MemoryKv();
    made = makeRegistry(kv, admissionChain([{ name: 'Stale', mutate: requireSeen }]));
    looks = 0;
    const object = { kind: 'Namespace', apiVersion: 'v1', metadata: { name: 'ns' } };
    seen = await made.registry.create(namespaces, '', object);
  });
  afterEach(() => made.caches.close());

  async function requireSeen(request: AdmissionRequest): Promise<void> {
    request.namespacePrecondition = namespacePrecondition(seen, {
      check: (namespace) => {
        if (textAt(namespace, 'status', 'phase') === 'Terminating')
          throw new ApiError(403, 'Forbidden', 'it is being terminated');
      },
      live: () => {
        looks++;
        return made.registry.get(namespaces, '', 'ns');
      },
    });
  }
  const createStale = (name: string): Promise<KubeObject> => {
    const object = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name } };
    const parts = { ...made, authorizer: alwaysAllow, audit: undefined, clock: machineClock, random: new Prng(1) };
    return controllerRegistries(parts)('test').create(configMaps, 'ns', object);
  };
  const isStored = (name: string): boolean => kv.value(`/registry/configmaps/ns/${name}`) !== undefined;

  it('takes one transaction while the namespace is unchanged', async () => {
    await createStale('a');
    assert.equal(looks, 0);
    assert.ok(isStored('a'));
    await assert.rejects(createStale('a'), { code: 409, reason: 'AlreadyExists' });
  });

  it('and checks again when it has', async () => {
    const label = (current: KubeObject | undefined): KubeObject => ({
      ...current,
      metadata: { ...current?.metadata, labels: { a: 'b' } },
    });
    await made.registry.update(namespaces, '', 'ns', label);
    await createStale('a');
    assert.equal(looks, 1);
    assert.ok(isStored('a'));
  });

  it('and is rejected when it is being deleted', async () => {
    const { gone } = await made.registry.delete(namespaces, '', 'ns');
    assert.equal(gone, false);
    await assert.rejects(createStale('a'), { code: 403 });
    assert.ok(!isStored('a'));
  });

  it('and is rejected when it is gone', async () => {
    kv.delete1('/registry/namespaces/ns');
    await assert.rejects(createStale('a'), { code: 404 });
    assert.ok(!isStored('a'));
  });
});
