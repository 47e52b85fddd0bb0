// `node tools/master-directory.mjs VERSION`: writes the fixture with a master's directory of that release. It needs root.
// test/conformance/master-directories/README.md has the steps.
import process from 'node:process';
import './ensure.mjs';

/** @type {typeof import('../test/conformance/master-directories/fixture.ts')} */
const { writeFixture } = await import(
  new URL('../dist/test/conformance/master-directories/fixture.js', import.meta.url).href
);
process.stdout.write(`${await writeFixture(process.argv[2] ?? '')}\n`);
