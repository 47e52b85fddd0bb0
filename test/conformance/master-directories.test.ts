import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { LATEST_RELEASE, VERSIONS } from '../kit/releases.ts';
import { variants } from '../kit/variants.ts';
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

// The latest fixture has every kind of data, and the oldest lacks the most.
for (const version of variants([LATEST_RELEASE, ...VERSIONS.slice(0, -1)], 2))
  test(`a master opens the directory of ${version} whole, and accepts writes`, () => openFixture(version));
