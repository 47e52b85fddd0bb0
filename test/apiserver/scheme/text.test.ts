import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJson, TextError } from '../../../apiserver/scheme/json-text.ts';
import { SCHEME_LIMITS } from '../../../apiserver/scheme/limits.ts';
import { parseYaml, yamlText } from '../../../apiserver/scheme/yaml-text.ts';

test('duplicate names are found anywhere, and the last one wins', () => {
  const rows: readonly (readonly [text: string, faults: readonly string[]])[] = [
    ['{"a":1,"b":{"a":2}}', []],
    ['{"a":1,"a":2}', ['duplicate field "a"']],
    ['{"a":{"b":1,"c":{},"b":[]}}', ['duplicate field "a.b"']],
    ['{"a":[{"x":1},{"x":1,"x":2}]}', ['duplicate field "a[1].x"']],
    ['{"a":[[{"x":1,"x":2}],[1,2,{"y":1,"y":1}]]}', ['duplicate field "a[0][0].x"', 'duplicate field "a[1][2].y"']],
    ['{"a":"{\\"x\\":1,\\"x\\":2}"}', []],
    ['{"a\\"b":1,"a\\"b":2}', ['duplicate field "a"b"']],
    ['{"a":1,"\\u0061":2}', ['duplicate field "a"']],
    ['{ "a" : 1 , "a" \n: 2 }', ['duplicate field "a"']],
  ];
  for (const [text, faults] of rows) assert.deepEqual(parseJson(text).faults, faults, text);
  assert.deepEqual(parseJson('{"a":1,"a":2}').value, { a: 2 });
});

test('malformed, extremely nested and hostile JSON is rejected', () => {
  const deep = '['.repeat(SCHEME_LIMITS.maxDepth + 1) + ']'.repeat(SCHEME_LIMITS.maxDepth + 1);
  const rows = ['', '{', '{"a":}', '{"a":1', '"abc', '{"a":1}}', '[1,]', 'nul', deep, '[1e400]'];
  for (const text of rows) assert.throws(() => parseJson(text), TextError, text.slice(0, 30));
  assert.equal((parseJson('{"a":"__proto__"}').value as { a: string }).a, '__proto__');
});

test('YAML is read as kube-apiserver reads it', () => {
  const rows: readonly (readonly [text: string, value: unknown])[] = [
    ['a: 1\nb: [x, "y"]\n', { a: 1, b: ['x', 'y'] }],
    ['a: yes\nb: off\nc: "no"\n', { a: true, b: false, c: 'no' }],
    ['mode: 0644\n', { mode: 420 }],
    ['when: 2020-01-01\n', { when: '2020-01-01' }],
    ['time: 12:30:45\n', { time: '12:30:45' }],
    ['a: ~\nb:\n', { a: null, b: null }],
    ['base: &b {x: 1}\nmine: {<<: *b, z: 2}\n', { base: { x: 1 }, mine: { x: 1, z: 2 } }],
    ['{"a": [1, {"b": "c"}]}', { a: [1, { b: 'c' }] }],
    ['', null],
    ['a: .\nb: {.: {}}\n', { a: '.', b: { '.': {} } }],
    ['commit: 1234e5678\nfloat: 12e3\n', { commit: '1234e5678', float: 12000 }],
    ['a: 0o17\nb: 0x1F\nc: 0b11\nd: 1_000\ne: 08\nf: +12\n', { a: 15, b: 31, c: 3, d: 1000, e: 8, f: 12 }],
    ['a: 9007199254740993\nb: -9223372036854775808\n', { a: 9007199254740993n, b: -9223372036854775808n }],
    ['a: "first line\n  second"\n  \n', { a: 'first line second' }],
    ['spec:\n  a: "first line\n  second line"\n', { spec: { a: 'first line second line' } }],
    ['a: >\n  one\n  two\n\n  three\nb: |-\n  x\n   y\n', { a: 'one two\nthree\n', b: 'x\n y' }],
    ['a: 1\r\nb: |\r\n  x\r\n  y\r\n', { a: 1, b: 'x\ny\n' }],
    ['a: 1\rb: 2\r', { a: 1, b: 2 }],
    ['y: 1\n2: b\n1.5: c\n', { true: 1, 2: 'b', 1.5: 'c' }],
    ['a: !!str 1\nb: !!float 1\nc: !own x\nd: !!binary aGk=\n', { a: '1', b: 1, c: 'x', d: 'hi' }],
    [
      'x: &x {a: 1, b: 1}\nw: &w {a: 2, c: 2}\nz: {<<: [*x, *w], b: 3}\n',
      { x: { a: 1, b: 1 }, w: { a: 2, c: 2 }, z: { a: 1, b: 3, c: 2 } },
    ],
    ['a: 1\n---\n]', { a: 1 }],
    ['a: &a 1\nb: &a 2\nc: *a\n', { a: 1, b: 2, c: 2 }],
    [`a: .5_0\nb: 1e18\nc: "\\'"\n`, { a: 0.5, b: 1_000_000_000_000_000_000n, c: "'" }],
    ['__proto__: {x: 1}\n', JSON.parse('{"__proto__":{"x":1}}')],
    ['--- # comment\na: 1\n...\n', { a: 1 }],
  ];
  for (const [text, value] of rows) assert.deepEqual(parseYaml(text).value, value, text);
  const twice = parseYaml('a: 1\nb: {c: 1, c: 2}\na: 2\n');
  assert.deepEqual(twice.value, { a: 2, b: { c: 2 } });
  assert.deepEqual(twice.faults, [
    'yaml: unmarshal errors:\n  line 2: key "c" already set in map\n  line 3: key "a" already set in map',
  ]);
});

test('YAML may be UTF-16 and begin with a byte-order mark', () => {
  const little = Buffer.from('\ufeffa: ä\n', 'utf16le');
  const rows = [Buffer.from('\ufeffa: ä\n'), Buffer.from('a: ä\n'), little, Buffer.from(little).swap16()];
  for (const bytes of rows) assert.deepEqual(parseYaml(yamlText(bytes)).value, { a: 'ä' });
  assert.throws(() => yamlText(Buffer.from([0x61, 0xff])), TextError);
});

test('JSON in the place of YAML means the same as in a document that only YAML can read', () => {
  const texts = [
    '{"a":{"b":[1,-2.5,1e3,true,false,null,""]},"c":"x: y # z"}',
    '{\n\t"a" : 1 ,\r\n "b" : [ ] , "c" : { } }\n',
    '{"a":"\\u00e4\\\\/\\n\\"","ä":"ö"}',
    '{"large":9007199254740993,"least":-9223372036854775808,"most":18446744073709551615,"more":18446744073709551616}',
    `{"endless":1e400,"hash":"12e400","long":${'9'.repeat(310)}}`,
    '{"<<":{"a":1},"yes":"no","1":"0644","~":null}',
    '{"a":1,"a":2}',
    '{"a":"one\u0085two"}',
    '{"a":1} trailing',
  ];
  for (const text of texts) {
    const [found, wanted] = [parseYaml(text), parseYaml(`# a comment\n${text}`)];
    assert.deepEqual(found.value, wanted.value, text);
    assert.equal(found.faults.length, wanted.faults.length, text);
  }
  for (const text of ['{"a":"\u0001"}', '{"a":"\u007f"}', '{"a":"\\/"}', '{"a":"\\ud83d\\ude00"}', '{"a":'])
    assert.throws(() => parseYaml(text), TextError, text);
});

test('malformed YAML and YAML bombs are rejected', () => {
  const bomb = ['a: &a [x,x,x,x,x,x,x,x,x,x]', ...'bcdefgh'].reduce(
    (text, name, i) =>
      i === 0
        ? name
        : `${text}\n${name}: &${name} [${Array(10)
            .fill(`*${'abcdefgh'[i - 1]}`)
            .join(',')}]`,
    '',
  );
  for (const text of [
    'a: [',
    bomb,
    'a: .inf\n',
    `a: &a ${'x'.repeat(50_000)}\nb: [${'*a,'.repeat(10_000)}]`,
    `a0: &a0 {}\n${Array.from({ length: 40 }, (_, i) => `a${i + 1}: &a${i + 1} {<<: [*a${i}, *a${i}]}\n`).join('')}`,
    '['.repeat(100_000),
    'a: !!int 1.0\n',
    'a: *nothing\n',
    'a: \u0001\n',
    'a: &a [*a]\n',
    '<<: 1\n',
    '? [a]\n: 1\n',
    'a: !!int x\n',
  ]) {
    assert.throws(() => parseYaml(text), TextError, text.slice(0, 20));
  }
});
