// Transpiles every changed TypeScript file to the JavaScript file of the same name in dist/. It does not check types;
// `npm run check` does. Only files with a newer source are rewritten, so a build after a small change takes a fraction
// of a second.
import { mkdir, readdir, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { stop, transform } from 'esbuild';

/** Relative imports name the source (`./node.ts`); Node loads the file in dist (`./node.js`). */
const RELATIVE_IMPORT = /(\b(?:from|import)\s*\(?\s*)(["'])(\.{1,2}\/[^"'\n]+)\.ts\2/g;
/** @type {import('esbuild').TransformOptions} */
const OPTIONS = {
  loader: 'ts',
  format: 'esm',
  target: 'node20',
  sourcemap: true,
  charset: 'utf8',
  tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
};

/**
 * Brings dist/ up to date with the sources of these modules, and removes files that no longer have a source.
 * @param {string} root @param {string[]} modules
 */
export async function transpile(root, modules) {
  const dist = join(root, 'dist');
  const sources = (await Promise.all(modules.map((module) => filesBelow(join(root, module), '.ts')))).flat();
  const targets = new Map(sources.map((path) => [targetOf(root, path), path]));
  const outputs = (await Promise.all(modules.map((module) => filesBelow(join(dist, module), '.js')))).flat();
  await Promise.all(outputs.filter((path) => !targets.has(path)).map((path) => removeOutput(path)));
  await Promise.all([...targets].map(([target, source]) => transpileFile(source, target)));
  await stop();
}

/** @param {string} root @param {string} source */
const targetOf = (root, source) => join(root, 'dist', `${source.slice(root.length + 1, -'.ts'.length)}.js`);

/** @param {string} source @param {string} target */
async function transpileFile(source, target) {
  const { mtime } = await stat(source);
  const written = await stat(target).catch(() => undefined);
  if (written !== undefined && Math.abs(written.mtimeMs - mtime.getTime()) < 1) return;
  const { code, map } = await transform(await readFile(source, 'utf8'), {
    ...OPTIONS,
    sourcefile: relative(dirname(target), source),
  });
  await mkdir(dirname(target), { recursive: true });
  await writeFile(`${target}.map`, map);
  await writeFile(
    target,
    `${code.replace(RELATIVE_IMPORT, '$1$2$3.js$2')}//# sourceMappingURL=${basename(target)}.map\n`,
  );
  // Set the time last, so that an interrupted build redoes this file.
  await utimes(target, mtime, mtime);
}

/** @param {string} path */
const removeOutput = (path) => Promise.all([rm(path), rm(`${path}.map`, { force: true })]);

/** @param {string} folder @param {string} ending */
async function filesBelow(folder, ending) {
  const entries = await readdir(folder, { withFileTypes: true, recursive: true }).catch(() => []);
  return entries
    .filter((entry) => entry.isFile() && entry.name.endsWith(ending) && !entry.name.endsWith('.d.ts'))
    .map((entry) => join(entry.parentPath ?? entry.path, entry.name));
}
