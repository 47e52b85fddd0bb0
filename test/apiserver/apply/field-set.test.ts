import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import {
  difference,
  type FieldSet,
  fieldSet,
  has,
  intersection,
  isEmpty,
  pathsOf,
  pathText,
  readFieldSet,
  sorted,
  union,
} from '../../../apiserver/apply/field-set.ts';
import {
  elementText,
  fieldElement,
  keyElement,
  readElement,
  sortElements,
  valueElement,
} from '../../../apiserver/apply/path-element.ts';

const scalar = fc.oneof(fc.integer(), fc.constantFrom('a', 'TCP', '<b>', 'ü', '"'), fc.boolean());
const element = fc.oneof(
  { weight: 4, arbitrary: fc.constantFrom('a', 'b', 'c', '.', '__proto__', 'x/y').map(fieldElement) },
  scalar.map(valueElement),
  fc
    .dictionary(fc.constantFrom('name', 'port'), scalar, { minKeys: 1 })
    .map((keys) => keyElement(Object.entries(keys))),
  fc.nat(3).map((index) => `i:${index}`),
);
const paths = fc.array(fc.array(element, { minLength: 1, maxLength: 4 }), { maxLength: 12 });

const textsOf = (set: FieldSet): readonly string[] => [...pathsOf(set)].map((path) => path.join(' '));
const distinct = (of: readonly (readonly string[])[]): Set<string> => new Set(of.map((path) => path.join(' ')));

describe('sets of fields', () => {
  it('hold exactly the paths that were put in', () => {
    fc.assert(
      fc.property(paths, (given) => {
        const set = fieldSet(...given);
        assert.deepEqual(new Set(textsOf(set)), distinct(given));
        assert.ok(given.every((path) => has(set, path)));
        assert.deepEqual(fieldSet(...pathsOf(set)), set);
      }),
    );
  });

  it('round-trip through their encoding', () => {
    fc.assert(
      fc.property(paths, (given) => {
        const set = fieldSet(...given);
        assert.deepEqual(readFieldSet(JSON.parse(JSON.stringify(sorted(set)))), set);
      }),
    );
  });

  it('support union, intersection and difference, path by path', () => {
    fc.assert(
      fc.property(paths, paths, (left, right) => {
        const [a, b] = [fieldSet(...left), fieldSet(...right)];
        const [inA, inB] = [distinct(left), distinct(right)];
        assert.deepEqual(new Set(textsOf(union(a, b))), new Set([...inA, ...inB]));
        assert.deepEqual(new Set(textsOf(intersection(a, b))), new Set([...inA].filter((path) => inB.has(path))));
        assert.deepEqual(new Set(textsOf(difference(a, b))), new Set([...inA].filter((path) => !inB.has(path))));
        assert.ok(isEmpty(difference(a, a)) && isEmpty(difference(a, a, { whole: true })));
        // Nothing was changed in place.
        assert.deepEqual([a, b], [fieldSet(...left), fieldSet(...right)]);
      }),
    );
  });

  it('lose the fields below an atomic field', () => {
    const set = fieldSet(['f:status'], ['f:status', 'f:phase'], ['f:spec', 'f:size']);
    assert.deepEqual(difference(set, fieldSet(['f:status']), { whole: true }), fieldSet(['f:spec', 'f:size']));
    assert.deepEqual(difference(set, fieldSet(['f:status'])), fieldSet(['f:status', 'f:phase'], ['f:spec', 'f:size']));
  });
});

describe('steps of paths', () => {
  const rows: [given: string, read: string | undefined, text: string][] = [
    ['f:replicas', 'f:replicas', '.replicas'],
    [
      'k:{"protocol":"TCP","containerPort":80}',
      'k:{"containerPort":80,"protocol":"TCP"}',
      '[containerPort=80,protocol="TCP"]',
    ],
    ['v: "x"', 'v:"x"', '[="x"]'],
    ['v:"<x>"', 'v:"\\u003cx\\u003e"', '[="<x>"]'],
    ['i:07', 'i:7', '[7]'],
    ['z:future', undefined, ''],
  ];
  for (const [given, read, text] of rows) {
    it(`reads ${given}`, () => {
      assert.equal(readElement(given), read);
      if (read !== undefined) assert.equal(elementText(read), text);
    });
  }
  for (const malformed of ['', 'f', 'name', 'k:{', 'k:[]', 'v:', 'i:x'])
    it(`rejects ${JSON.stringify(malformed)}`, () => assert.throws(() => readElement(malformed), SyntaxError));

  it('have the order of the real server', () => {
    const names = ['k:{"name":"a"}', 'k:{"name":"a b"}', 'k:{"name":"a-b"}', 'k:{"name":"ab"}'];
    const ordered = ['f:a', 'f:b', ...names, 'k:{"port":80}', 'k:{"port":443}', 'v:9', 'v:10', 'v:"a"', 'i:2', 'i:10'];
    assert.deepEqual(sortElements([...ordered].reverse()), ordered);
    assert.equal(pathText(['f:spec', 'k:{"name":"web"}', 'f:image']), '.spec[name="web"].image');
  });
});
