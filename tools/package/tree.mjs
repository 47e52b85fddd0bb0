import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { runtimePackages } from '../components.mjs';
import { addCodeCaches } from './code-cache.mjs';
import { root, run } from './common.mjs';
import { allowOlderLibstdcxx } from './libstdcxx.mjs';

const UNITS = ['keelson-server.service', 'keelson-balance.service'].map((name) => `lib/systemd/system/${name}`);
/** Everything that is installed, relative to /usr or /usr/local. */
export const PATHS = [
  'bin/keelson',
  'lib/keelson',
  'share/doc/keelson',
  ...UNITS.flatMap((unit) => [unit, `${unit}.d`]),
];

/** Hidden files and shell scripts in npm's packages. */
const FOR_DEVELOPMENT = /\/\.[^/]*$|\.sh$/;

/** To a shell, the second line runs the bundled Node. To Node, it is a comment. `$0` keeps the name of a link. */
// biome-ignore lint/suspicious/noTemplateCurlyInString: the shell expands it
const LAUNCHER = '#!/bin/sh\n\':\' //; file=$(readlink -f "$0"); exec "${file%/*}/node" "$0" "$@"';

/**
 * Writes the files that all formats share into `prefix`.
 * @param {string} prefix @param {{ tarball: string, scratch: string, components: string }} options
 */
export async function fillTree(prefix, { tarball, scratch, components }) {
  const home = join(prefix, 'lib', 'keelson');
  for (const path of ['bin', 'lib/keelson', 'share/doc/keelson']) mkdirSync(join(prefix, path), { recursive: true });
  await run('tar', ['-xzf', tarball, '-C', home, '--strip-components=1']);
  await addPackages(home);
  addNode(home);
  await addCodeCaches(home, join(scratch, 'code-cache'));
  writeFileSync(join(home, 'components.cdx.json'), components);
  symlinkSync('../lib/keelson/bin/keelson.mjs', join(prefix, 'bin/keelson'));
  for (const name of readdirSync(join(home, 'docs')))
    symlinkSync(`../../../lib/keelson/docs/${name}`, join(prefix, 'share/doc/keelson', name));
  for (const unit of UNITS) {
    cpSync(join(home, 'packaging', unit.replace(/.*\//, '')), join(prefix, unit));
    cpSync(join(home, 'packaging', '10-memory.conf'), join(prefix, `${unit}.d`, '10-memory.conf'));
  }
  // Their scripts name interpreters that the machine need not have.
  await run('chmod', ['-R', 'a-x,u+X', join(home, 'node_modules'), join(home, 'dist')]);
  await run('chmod', ['-R', 'u=rwX,go=rX', prefix]);
}

/** @param {string} home */
async function addPackages(home) {
  // The packages have RocksDB's binary already.
  rmSync(join(home, 'dist', 'native'), { recursive: true, force: true });
  for (const { path } of runtimePackages(root))
    cpSync(join(root, path), join(home, path), {
      recursive: true,
      verbatimSymlinks: true,
      filter: (file) => !FOR_DEVELOPMENT.test(file),
    });
  const found = await run('find', [home, '-type', 'f', '-name', '*.node', '-printf', '%P\\n']);
  for (const name of found.trim().split('\n')) {
    const path = join(home, name);
    // The bundled Node needs glibc.
    if (name.includes('musl')) rmSync(path);
    else {
      // Without binutils, the file is only larger.
      await run('strip', ['--strip-unneeded', path]).catch(() => undefined);
      const library = readFileSync(path);
      allowOlderLibstdcxx(library);
      writeFileSync(path, library);
    }
  }
}

/** @param {string} home */
function addNode(home) {
  cpSync(process.execPath, join(home, 'bin', 'node'));
  const license = join(dirname(process.execPath), '..', 'LICENSE');
  const reference = `Node's license and notices: https://github.com/nodejs/node/blob/${process.version}/LICENSE\n`;
  writeFileSync(join(home, 'bin', 'node.LICENSE'), existsSync(license) ? readFileSync(license) : reference);
  const program = join(home, 'bin', 'keelson.mjs');
  writeFileSync(
    program,
    readFileSync(program, 'utf8').replace(/^#!.*/, () => LAUNCHER),
  );
}
