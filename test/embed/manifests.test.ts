import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseManifests, readManifests } from '../../embed/manifests.ts';

test('manifests are read in the YAML dialect of kubectl', () => {
  for (const [text, expected] of [
    ['mode: 0400\nhex: 0x10\nbig: 9007199254740993', [{ mode: 256, hex: 16, big: 9007199254740993n }]],
    ['a: yes\nb: off\nc: "yes"\nd: 1_000', [{ a: true, b: false, c: 'yes', d: 1000 }]],
    ['a: &x { b: 1 }\nc: { <<: *x }', [{ a: { b: 1 }, c: { b: 1 } }]],
    ['---\n# empty\n---\r\na: 1\r\n---\n{"b": 2}\n---\n', [{ a: 1 }, { b: 2 }]],
    ['', []],
  ] as const)
    assert.deepEqual(parseManifests(text), expected, text);
});

test('an error names the file and the line', () => {
  assert.throws(() => parseManifests('a: 1\n---\nb: c: d', 'f.yaml'), /^TypeError: f\.yaml: yaml: line 3: /);
  assert.throws(() => parseManifests('{"a": 1}\n{"b": 2}', 'f.json'), /^TypeError: f\.json: yaml: line 2: /);
});

test('a file in UTF-16 is read', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-manifests-'));
  t.after(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'a.yaml'), Buffer.from('\uFEFFa: ü\r\n', 'utf16le'));
  assert.deepEqual(await readManifests([folder]), [{ a: 'ü' }]);
});
