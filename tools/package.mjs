// `npm run package [-- FOLDER] [--only=tar,deb,rpm,image]`: builds a tarball, a Debian package, an RPM and a container
// image that need neither Node nor npm. All have the same tree, and the Node that runs this program. It downloads
// nothing. The manual is docs/start/install.md. `--tarball=FILE` saves time if `npm pack` has already written FILE from
// this checkout. The folder also gets that npm package, the Helm charts, the wheel of the pytest plugin, a list of the
// components, and checksums.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { listComponents } from './components.mjs';
import { writeCharts } from './package/chart.mjs';
import { root, run, version } from './package/common.mjs';
import { writeDebianPackage } from './package/deb.mjs';
import { writeImage } from './package/image.mjs';
import { writeRpm } from './package/rpm.mjs';
import { fillTree, PATHS } from './package/tree.mjs';
import { writeWheel } from './package/wheel.mjs';

const FORMATS = [
  { name: 'tar', program: 'tar', write: writeTarball },
  { name: 'deb', program: 'dpkg-deb', write: writeDebianPackage },
  { name: 'rpm', program: 'rpmbuild', write: writeRpm },
  { name: 'image', program: 'dpkg-query', write: writeImage },
];

const { values, positionals } = parseArgs({
  options: { only: { type: 'string' }, tarball: { type: 'string' } },
  allowPositionals: true,
});
const formats = chooseFormats(values.only?.split(','));
if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch))
  fail('packages are built on Linux, on x64 or arm64');
if (/** @type {{ node_shared?: boolean }} */ (process.config.variables).node_shared)
  fail('this Node needs libraries of its distribution; use a build from nodejs.org');
const output = resolve(positionals[0] ?? join(root, '.build', 'packages'));
const scratch = mkdtempSync(join(tmpdir(), 'keelson-package-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
process.umask(0o022);
mkdirSync(output, { recursive: true });
const prefix = join(scratch, 'usr');
const components = listComponents(root);
const tarball = resolve(values.tarball ?? (await pack()));
await fillTree(prefix, { tarball, scratch, components });
/** @type {string[]} */
const packages = [];
// In turn, because tar fails if a file gets a hard link while it is read.
for (const { write } of formats) packages.push(await write(prefix, { scratch, output }));
const npmPackage = `keelson-${version}.tgz`;
copyFileSync(tarball, join(output, npmPackage));
const componentList = `keelson-${version}-linux-${process.arch}.cdx.json`;
writeFileSync(join(output, componentList), components);
const files = [...packages, npmPackage, ...(await writeCharts({ scratch, output })), writeWheel(output), componentList];
const sums = files.map(
  (name) =>
    `${createHash('sha256')
      .update(readFileSync(join(output, name)))
      .digest('hex')}  ${name}\n`,
);
writeFileSync(join(output, 'SHA256SUMS'), sums.join(''));
process.stdout.write([...files, 'SHA256SUMS'].map((name) => `${join(output, name)}\n`).join(''));
const { describeEndedNode } = await import(new URL('../dist/base/node-life.js', import.meta.url).href);
const warning = describeEndedNode(process.version, Date.now());
if (warning !== undefined) process.stderr.write(`keelson: warning: ${warning}, and build again\n`);

/** Returns the named formats, or else all whose program is installed. @param {string[] | undefined} names */
function chooseFormats(names) {
  if (names?.some((given) => !FORMATS.some(({ name }) => name === given))) fail('--only takes tar, deb, rpm and image');
  return FORMATS.filter(({ name }) => names?.includes(name) ?? true).filter(({ name, program }) => {
    if (spawnSync(program, ['--version']).status === 0) return true;
    if (names !== undefined) fail(`${program} is not installed`);
    process.stderr.write(`keelson: no ${name} file is built, because ${program} is not installed\n`);
    return false;
  });
}

/** Writes the npm package, and returns its path. */
async function pack() {
  await run('npm', ['pack', '--pack-destination', scratch, '--loglevel=error']);
  return join(scratch, `keelson-${version}.tgz`);
}

/** It has no entries for shared folders such as bin/, so unpacking it leaves their owners and modes alone. */
async function writeTarball() {
  const name = `keelson-${version}-linux-${process.arch}.tar.gz`;
  await run('tar', [
    '-I',
    'gzip -3',
    '-cf',
    join(output, name),
    '--owner=0',
    '--group=0',
    '--sort=name',
    '-C',
    prefix,
    ...PATHS,
  ]);
  return name;
}

/** @param {string} line */
function fail(line) {
  process.stderr.write(`keelson: ${line}\n`);
  process.exit(1);
}
