import assert from 'node:assert/strict';
import { test } from 'node:test';
import { json, type Node, served } from './kit.ts';

const SENTENCE = /^[A-Z].*\.$/;

const { openApi } = served();
const document = json(openApi, '/openapi/v2');
const entries = (node: Node | undefined) => Object.entries<Node>(node ?? {});
const isDescribed = (node: Node): boolean => SENTENCE.test(String(node['description']));

test('every built-in type and field is described in complete sentences', () => {
  const places = entries(document['definitions']).flatMap(([type, schema]) => [
    [type, schema] as const,
    ...entries(schema['properties']).map(([field, property]) => [`${type}.${field}`, property] as const),
  ]);
  assert.ok(places.length > 2000);
  assert.deepEqual(
    places.filter(([, node]) => !isDescribed(node)).map(([name]) => name),
    [],
  );
});

test('every operation and query parameter is described in complete sentences', () => {
  const operations = entries(document['paths']).flatMap(([path, item]) =>
    entries(item)
      .filter(([method]) => method !== 'parameters')
      .map(([method, operation]) => [`${method} ${path}`, operation] as const),
  );
  const parameters = operations.flatMap(([name, operation]) =>
    entries(operation['parameters'])
      .filter(([, parameter]) => String(parameter['in']) === 'query')
      .map(([, parameter]) => [`${name}?${String(parameter['name'])}`, parameter] as const),
  );
  assert.ok(parameters.length > 1000);
  assert.deepEqual(
    [...operations, ...parameters].filter(([, node]) => !isDescribed(node)).map(([name]) => name),
    [],
  );
});
