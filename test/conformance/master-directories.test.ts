import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { VERSIONS } from '../kit/releases.ts';
import { FIXTURES, openFixture } from './master-directories/fixture.ts';

test('every earlier release with masters has a commit and a fixture', () => {
  const headings = readFileSync('CHANGELOG.md', 'utf8').match(/(?<=^## )\S+/gm) ?? [];
  // The first section describes this checkout. Masters exist since 0.2.0.
  const released = headings
    .slice(1)
    .filter((version) => !version.startsWith('0.1.'))
    .toReversed();
  assert.deepEqual(VERSIONS, released);
  assert.deepEqual(readdirSync(FIXTURES).sort(), released.map((version) => `${version}.tar.br`).sort());
});

for (const version of VERSIONS)
  test(`a master opens the directory of ${version} whole, and accepts writes`, () => openFixture(version));
