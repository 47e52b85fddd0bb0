// `node tools/fixtures.mjs VERSION`: writes the fixtures of stored data that a release lacks. It needs root.
// The READMEs of test/conformance/master-directories and test/conformance/stored-files have the steps.
import assert from 'node:assert/strict';
import process from 'node:process';
import './ensure.mjs';
import { fetchClients } from './test/environment.mjs';

/** @param {string} path */
const load = (path) => import(new URL(`../dist/test/${path}`, import.meta.url).href);
/** @type {typeof import('../test/kit/releases.ts')} */
const { VERSIONS } = await load('kit/releases.js');
const release = VERSIONS.find((each) => each === process.argv[2]);
assert.ok(release, `"${process.argv[2] ?? ''}" is not in test/kit/releases.ts`);

fetchClients();
/** @type {typeof import('../test/conformance/master-directories/fixture.ts')} */
const { writeFixture } = await load('conformance/master-directories/fixture.js');
/** @type {typeof import('../test/conformance/stored-files/fixture.ts')} */
const { writeFixtures } = await load('conformance/stored-files/fixture.js');
process.stdout.write(`${await writeFixture(release)}\n`);
for await (const path of writeFixtures(release)) process.stdout.write(`${path}\n`);
