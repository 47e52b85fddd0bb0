import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AGGREGATED, type GroupDiscovery, get, type Named, served } from '../../apiserver/discovery/kit.ts';
import { kubernetesJson, noKubernetesData } from './data.ts';

/** Returns the real document, reduced to the entries that we serve. */
function only<T extends Named>(real: readonly T[], ours: readonly Named[]): readonly T[] {
  const known = new Set(ours.map((one) => one.name ?? one.resource));
  return real.filter((one) => known.has(one.name ?? one.resource));
}

test('resource lists match the real server for the same resources', { skip: noKubernetesData }, () => {
  const { discovery } = served();
  const files: Readonly<Record<string, string>> = {
    '/api/v1': 'api__v1.json',
    '/apis/authentication.k8s.io/v1': 'apis__authentication.k8s.io_v1.json',
    '/apis/authorization.k8s.io/v1': 'apis__authorization.k8s.io_v1.json',
    '/apis/rbac.authorization.k8s.io/v1': 'apis__rbac.authorization.k8s.io_v1.json',
    '/apis/apiextensions.k8s.io/v1': 'apis__apiextensions.k8s.io_v1.json',
    '/apis/events.k8s.io/v1': 'apis__events.k8s.io_v1.json',
    '/apis/coordination.k8s.io/v1': 'apis__coordination.k8s.io_v1.json',
  };
  for (const [path, file] of Object.entries(files)) {
    const ours = get(discovery, path) as { resources: readonly Named[] };
    const real = kubernetesJson('openapi', 'discovery', file) as { resources: readonly Named[] };
    const expected = { ...real, resources: only(real.resources, ours.resources) };
    assert.deepEqual(ours, expected, path);
  }
});

test('aggregated discovery matches the real server for the same resources', { skip: noKubernetesData }, () => {
  const { discovery } = served();
  for (const path of ['api', 'apis']) {
    const ours = get(discovery, `/${path}`, AGGREGATED) as { items: readonly GroupDiscovery[] };
    const real = kubernetesJson('openapi', `${path}-aggregated.json`) as { items: readonly GroupDiscovery[] };
    const groups = new Map(ours.items.map((item) => [item.metadata.name, item]));
    const expected = real.items
      .filter((item) => groups.has(item.metadata.name))
      .map((item) => ({
        ...item,
        versions: item.versions.map((version) => ({
          ...version,
          resources: only(
            version.resources,
            groups.get(item.metadata.name)?.versions.flatMap((v) => v.resources) ?? [],
          ),
        })),
      }));
    assert.deepEqual(ours, { ...real, items: expected });
  }
});

test('group lists match the real server for the same groups', { skip: noKubernetesData }, () => {
  const { discovery } = served();
  assert.deepEqual(get(discovery, '/api'), kubernetesJson('openapi', 'api-legacy.json'));
  const ours = get(discovery, '/apis') as { groups: readonly Named[] };
  const real = kubernetesJson('openapi', 'apis-legacy.json') as { groups: readonly Named[] };
  assert.deepEqual(ours, { ...real, groups: only(real.groups, ours.groups) });
});
