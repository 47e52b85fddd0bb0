import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildPlugins } from '../../../apiserver/admission/build.ts';
import { endpointOf } from '../../../apiserver/admission/object-of.ts';
import type { AdmissionRequest } from '../../../apiserver/admission/plugin.ts';
import { KINDS } from '../../../apiserver/api/kinds.ts';
import { fakeServices } from './fake-services.ts';

/** Returns a value that fails the test when it is used. */
const untouchable = <T extends object>(): T =>
  new Proxy({} as T, {
    get: (_, name) => assert.fail(`${String(name)} was read`),
    set: (_, name) => assert.fail(`${String(name)} was written`),
  });

const REQUESTS = KINDS.flatMap((definition) =>
  ['', ...definition.subresources.map(({ name }) => name)].flatMap((subresource) =>
    (['CREATE', 'UPDATE', 'DELETE', 'CONNECT'] as const).map(
      (operation): AdmissionRequest => ({
        operation,
        definition,
        subresource,
        namespace: 'ns',
        name: 'a',
        object: untouchable(),
        oldObject: untouchable(),
        dryRun: false,
        context: untouchable(),
      }),
    ),
  ),
);

describe('a plugin that lists its endpoints would ignore the requests that the chain withholds', () => {
  const services = fakeServices({ objects: untouchable(), authorizer: untouchable() });
  for (const plugin of buildPlugins({ enable: [], disable: [] }, services)) {
    const { name, endpoints } = plugin;
    if (endpoints === undefined) continue;
    it(name, async () => {
      for (const endpoint of endpoints)
        assert.ok(
          REQUESTS.some((request) => endpointOf(request) === endpoint),
          endpoint,
        );
      for (const request of REQUESTS.filter((one) => !endpoints.includes(endpointOf(one)))) {
        await plugin.mutate?.(request);
        await plugin.validate?.(request);
      }
    });
  }
});
