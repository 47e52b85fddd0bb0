import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { indentJson } from '../../../apiserver/handlers/indent.ts';
import { readJson } from '../../../apiserver/scheme/exact-json.ts';
import { yaml } from '../../../apiserver/scheme/yaml-library.ts';
import { parseYaml } from '../../../apiserver/scheme/yaml-text.ts';
import { writeYaml } from '../../../apiserver/scheme/yaml-write.ts';

/** Pieces that mean something in YAML or JSON. */
const PIECES = [
  ...' \n\n\t\r:#-.,[]{}"\'\\|>?!&*%@~=_+/$(01aeyé\u0085\u2028\ufeff\u007f😀',
  ...['no', 'null', '<<', '---', '...', '0x', '0o7', '1e999', '.inf', '2026-01-01', '12:30', 'k'.repeat(300)],
];
const text = fc.array(fc.constantFrom(...PIECES), { maxLength: 5 }).map((pieces) => pieces.join(''));
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    text,
    fc.constantFrom(null, true, 0, -1.5),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(text, tie('value'), { maxKeys: 3 }),
  ),
}));
const json = value.map((one) => JSON.stringify(one));
const RUNS = { numRuns: Number(process.env['RUNS'] ?? 300), seed: 1 };

test('JSON is indented as JSON.stringify indents it', () => {
  fc.assert(
    fc.property(json, (one) => {
      const wanted = JSON.stringify(JSON.parse(one), null, 2);
      for (const given of [one, wanted]) assert.equal(indentJson(Buffer.from(given), 0, 1e6)?.toString(), wanted);
    }),
    RUNS,
  );
});

test('Kubernetes and readers of YAML 1.1 and 1.2 read the written value', () => {
  fc.assert(
    fc.property(json, (one) => {
      const wanted = { a: readJson(one) };
      const written = writeYaml(wanted) ?? '';
      assert.deepEqual(parseYaml(written).value, wanted);
      for (const version of ['1.1', '1.2'] as const) assert.deepEqual(yaml().parse(written, { version }), wanted);
    }),
    RUNS,
  );
});

test('YAML has block style, and quotes only what needs it', () => {
  assert.equal(writeYaml('-e0'), '"-e0"\n');
  const object = { a: [{ ip: '10.0.0.1', on: '0644' }, [], ['--v=2']], 'f:b': { script: 'x\n  y\n', big: 2n ** 60n } };
  const lines = ['a:', '  - ip: 10.0.0.1', '    "on": "0644"', '  - []', '  - - --v=2', 'f:b:', '  script: |', '    x'];
  assert.equal(writeYaml(object), [...lines, '      y', '  big: 1152921504606846976', ''].join('\n'));
});

test('a layout that would be too long is not produced', () => {
  const deep = `${'{"a":'.repeat(100)}1${'}'.repeat(100)}`;
  assert.equal(indentJson(Buffer.from(deep), 0, 5_000), undefined);
  assert.equal(writeYaml(readJson(deep), 5_000), undefined);
});
