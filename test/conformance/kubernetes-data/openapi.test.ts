import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DOCUMENTS, json, type Node, served } from '../../apiserver/openapi/kit.ts';
import { kubernetesJson, noKubernetesData } from './data.ts';

/** Removes the descriptions, which are our own, and the parts that we do not serve, leaving only the facts. */
function facts(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(facts);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).filter(
    ([name, inner]) => !(name === 'description' && typeof inner === 'string'),
  );
  const rest = Object.fromEntries(entries.map(([name, inner]) => [name, facts(inner)]));
  // A reference with its own description is wrapped in allOf; that wrapping is not compared.
  const only = rest['allOf'];
  if (Array.isArray(only) && only.length === 1 && rest['default'] === undefined && Object.keys(rest).length === 1)
    return only[0];
  return rest;
}

for (const [name, file] of DOCUMENTS) {
  test(`${name}: every schema matches the real server's, except for its descriptions`, {
    skip: noKubernetesData,
  }, () => {
    const { openApi } = served();
    const ours = json(openApi, `/openapi/v3/${name}`)['components']?.['schemas'] as Node;
    const real = (kubernetesJson('openapi', 'v3', file) as Node)['components']?.['schemas'] as Node;
    for (const [schema, definition] of Object.entries(ours)) {
      // DeleteOptions and WatchEvent carry the group versions of everything that the real server serves;
      // TokenReviewSpec.token has no published default there.
      if (/\.(DeleteOptions|WatchEvent|TokenReviewSpec)$/.test(schema)) continue;
      assert.deepEqual(facts(definition), facts(real[schema]), schema);
    }
  });

  test(`${name}: every operation is one of the real server's`, { skip: noKubernetesData }, () => {
    const { openApi } = served();
    const ours = json(openApi, `/openapi/v3/${name}`)['paths'] as Node;
    const real = (kubernetesJson('openapi', 'v3', file) as Node)['paths'] as Node;
    for (const [path, item] of Object.entries(ours)) {
      for (const [method, operation] of Object.entries(item)) {
        if (method === 'parameters') continue;
        const theirs = real[path]?.[method];
        assert.ok(theirs !== undefined, `${method} ${path}`);
        for (const field of ['operationId', 'tags', 'x-kubernetes-action', 'x-kubernetes-group-version-kind']) {
          assert.deepEqual(operation[field], theirs[field], `${method} ${path} ${field}`);
        }
        const known = new Set([...parametersOf(theirs), ...parametersOf(real[path])]);
        for (const parameter of parametersOf(operation))
          assert.ok(known.has(parameter), `${method} ${path} ${parameter}`);
      }
    }
  });
}

const parametersOf = (item: Node | undefined): readonly string[] =>
  ((item?.['parameters'] ?? []) as unknown as readonly { name: string }[]).map(({ name }) => name);

test('v2: every definition matches the real server’s, except for its descriptions', { skip: noKubernetesData }, () => {
  const { openApi } = served();
  const ours = json(openApi, '/openapi/v2')['definitions'] as Node;
  const real = (kubernetesJson('openapi', 'openapi_v2.json') as Node)['definitions'] as Node;
  for (const [name, definition] of Object.entries(ours)) {
    if (/\.(DeleteOptions|WatchEvent)$/.test(name)) continue;
    assert.deepEqual(facts(definition), facts(real[name]), name);
  }
});
