import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { matchesFields, parseFieldSelector } from '../../../apiserver/selectors/field-selector.ts';
import { parseLabelSelector } from '../../../apiserver/selectors/label-selector.ts';

describe('label selectors', () => {
  const rows: [selector: string, labels: Record<string, string>, matches: boolean][] = [
    ['', {}, true],
    ['a=b', { a: 'b' }, true],
    ['a=b', { a: 'c' }, false],
    ['a==b', { a: 'b' }, true],
    ['a=', { a: '' }, true],
    ['a!=b', {}, true],
    ['a!=b', { a: 'b' }, false],
    ['a', { a: '' }, true],
    ['a', {}, false],
    ['!a', {}, true],
    ['!a', { a: 'x' }, false],
    ['a in (b,c)', { a: 'c' }, true],
    ['a in (b, c)', { a: 'd' }, false],
    ['a in ()', { a: '' }, true],
    ['a notin (b)', {}, true],
    ['a notin (b)', { a: 'b' }, false],
    ['a>1', { a: '2' }, true],
    ['a<1', { a: '2' }, false],
    ['a>1', { a: 'x' }, false],
    ['x.io/a=b,c', { 'x.io/a': 'b', c: '' }, true],
    ['a=b,c=d', { a: 'b' }, false],
    ['in in (in)', { in: 'in' }, true],
    ['a=b , c in (d)', { a: 'b', c: 'd' }, true],
    ['constructor', {}, false],
  ];
  for (const [selector, labels, expected] of rows) {
    it(`${JSON.stringify(selector)} ${expected ? 'matches' : 'does not match'} ${JSON.stringify(labels)}`, () => {
      assert.equal(parseLabelSelector(selector).matches(labels), expected);
    });
  }
  for (const bad of [
    'a b',
    'a in b',
    'a in (b',
    '!',
    ',a',
    'a,',
    'a=b=c',
    'a>x',
    '-a=b',
    'a=b!',
    'a/b/c=d',
    `a=${'x'.repeat(64)}`,
    '=b',
  ]) {
    it(`rejects ${JSON.stringify(bad)}`, () => assert.throws(() => parseLabelSelector(bad), { code: 400 }));
  }
});

describe('errors in a label selector', () => {
  const rows: [selector: string, message: string][] = [
    ['==', "found '==', expected: !, identifier, or 'end of string'"],
    ['a=b,=', "found '=', expected: identifier after ','"],
    ['a=b c', "found 'c', expected: ',' or 'end of string'"],
    ['a in (b', "unable to parse requirement: found '', expected: ',' or ')'"],
    ['a in (b,', "unable to parse requirement: found '', expected: ',', or identifier"],
    ['a in (', "unable to parse requirement: found '', expected: ',', ')' or identifier"],
  ];
  for (const [selector, message] of rows) {
    it(JSON.stringify(selector), () => assert.throws(() => parseLabelSelector(selector), { message }));
  }
});

describe('field selectors', () => {
  const fields: Record<string, string> = { 'metadata.name': 'x', 'spec.a': 'b,c' };
  const rows: [selector: string, matches: boolean][] = [
    ['', true],
    ['metadata.name=x', true],
    ['metadata.name==x', true],
    ['metadata.name!=x', false],
    ['metadata.name=x,spec.a!=z', true],
    ['spec.a=b\\,c', true],
    ['other=', true],
  ];
  for (const [selector, expected] of rows) {
    it(`${JSON.stringify(selector)} is ${expected}`, () => {
      assert.equal(
        matchesFields(parseFieldSelector(selector), (field) => fields[field] ?? ''),
        expected,
      );
    });
  }
  for (const bad of ['metadata.name', 'a=b=c', 'a=b\\x']) {
    it(`rejects ${JSON.stringify(bad)}`, () => assert.throws(() => parseFieldSelector(bad), { code: 400 }));
  }
});

describe('large selectors', () => {
  const terms = (length: number, term: (i: number) => string): string =>
    Array.from({ length }, (_, i) => term(i)).join();
  const rows: [what: string, parse: (size: number) => unknown, limit: number][] = [
    ['values of a set', (size) => parseLabelSelector(`a in (${terms(size, String)})`), 20_000],
    ['requirements on one label', (size) => parseLabelSelector(terms(size, (i) => `a!=${i}`)), 20_000],
    ['label keys', (size) => parseLabelSelector(terms(size, String)), 200],
    ['requirements on fields', (size) => parseFieldSelector(terms(size, (i) => `metadata.name!=${i}`)), 20_000],
  ];
  for (const [what, parse, limit] of rows)
    it(`have at most ${limit} ${what}`, () => {
      parse(limit);
      assert.throws(() => parse(limit + 1), { code: 400, message: new RegExp(`more than ${limit} `) });
    });
});
