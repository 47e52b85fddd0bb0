import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withConfiguration } from '../../../apiserver/admission/extensions/apply-configuration.ts';
import { pod } from '../../../apiserver/api/core/pod.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';

describe('an apply configuration of a policy', () => {
  const port = (containerPort: number, protocol: string, name: string): JsonObject => ({
    containerPort,
    protocol,
    name,
  });
  const web = { name: 'web', image: 'a', args: ['x'], ports: [port(53, 'UDP', 'dns'), port(53, 'TCP', 'dns-tcp')] };
  const object = { metadata: { finalizers: ['a'] }, spec: { containers: [web, { name: 'log', image: 'b' }] } };
  const apply = (configuration: JsonObject) => withConfiguration(pod, object, configuration);

  it('finds the items of lists by their keys', () => {
    const ports = [port(53, 'TCP', 'changed'), port(80, 'TCP', 'http')];
    const { spec } = apply({ spec: { containers: [{ name: 'web', ports }, { name: 'new' }] } });
    const { containers } = spec as { containers: JsonObject[] };
    assert.deepEqual(
      containers.map(({ name, image }) => [name, image]),
      [
        ['web', 'a'],
        ['log', 'b'],
        ['new', undefined],
      ],
    );
    assert.deepEqual(containers[0]?.['ports'], [port(53, 'UDP', 'dns'), ...ports]);
    assert.deepEqual(containers[0]?.['args'], ['x']);
  });

  it('adds to sets', () => {
    assert.deepEqual(apply({ metadata: { finalizers: ['b', 'a'] } }).metadata, { finalizers: ['b', 'a'] });
  });

  for (const [what, configuration, why] of [
    [
      'a part of a whole',
      { spec: { containers: [{ name: 'web', args: ['y'] }] } },
      /atomic .*: \.spec\.containers\[0\]\.args$/,
    ],
    ['an unknown field', { spec: { colour: 'red' } }, /\.spec\.colour: field not declared in schema/],
  ] as const)
    it(`is rejected with ${what}`, () => assert.throws(() => apply(configuration as unknown as JsonObject), why));
});
