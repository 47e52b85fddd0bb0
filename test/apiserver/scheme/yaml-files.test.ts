import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseYamlDocuments } from '../../../apiserver/scheme/yaml-text.ts';

test('a file has any number of documents', () => {
  for (const [text, documents] of [
    ['', []],
    ['# comment\n', []],
    ['a: no\n---\n---\n- 0x10', [{ a: false }, null, [16]]],
    ['%YAML 1.2\n---\na: "\\/"', [{ a: '/' }]],
  ] as const)
    assert.deepEqual([...parseYamlDocuments(text)], documents);
});

test('every error in a file has a line', () => {
  for (const [text, message] of [
    ['a:\n\tb: 1', 'line 2: Tabs are not allowed as indentation'],
    ['a: 1\n---\nb: *c\nd: 1', "line 3: unknown anchor 'c' referenced"],
    ['a: 1\nb: \x01\n', 'line 2: control characters are not allowed'],
    ['a: 1\nb: .inf\n', 'line 2: unsupported value: +Inf'],
    ['a: 1\ntoken: |secret\n', 'line 2: Block scalar header includes extra characters'],
    [`a: 1\nb: ${'['.repeat(20_000)}`, 'line 2: exceeded max depth'],
  ] as const)
    assert.throws(() => [...parseYamlDocuments(text)], { message: `yaml: ${message}` });
});
