import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compileJsonPath } from '../../../apiserver/crd/json-path.ts';

describe('JSONPath', () => {
  const value = { a: { b: [1, { c: 'x', n: 2 }, { c: 'y', n: 3 }], 'd.e': true }, 'k/v': 1 };
  const rows: readonly (readonly [string, readonly unknown[]])[] = [
    ['.a.b[0]', [1]],
    ['.a.b[-1].c', ['y']],
    ['.a.b[*].c', ['x', 'y']],
    ['.a.b[?(@.n>2)].c', ['y']],
    ["['a'].b[?(@.c=='x')].n", [2]],
    ['.a.b[?(@.c)].n', [2, 3]],
    ['.a.d\\.e', [true]],
    ['.nope.x', []],
    ['.a.b[-1:].c', ['y']],
    ['.a.b[1:3].n', [2, 3]],
    ['.a.b[::2].n', [3]],
    ['.a.b[2,1].c', ['y', 'x']],
    ['.a.b[5]', []],
    ['..c', ['x', 'y']],
    ['.a.b[1:][?(@.n>=@.n)]', []],
    ['.a.b[?(@.c != "x")].n', [3]],
    ['.a.b[?(@.n==2.0)].c', []],
    ['.k/v', [1]],
    ['.constructor', []],
  ];
  for (const [path, expected] of rows) it(path, () => assert.deepEqual(compileJsonPath(path)?.(value), expected));
  for (const path of ['.a[', '.a[x]', '.a....b', '.a[?(@.x==1]', '.a{'])
    it(`rejects ${JSON.stringify(path)}`, () => assert.equal(compileJsonPath(path), undefined));
});
