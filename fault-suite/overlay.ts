import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { messageOf } from '../base/error-message.ts';
import { UsageError } from '../config/usage-error.ts';
import { blankComments, findTestPackages } from './go-packages.ts';
import { SUITE_LIMITS } from './limits.ts';

/**
 * Writes a file for `go test -overlay` that adds the hook to the envtest packages around `directory`, and returns its
 * path. It extends the overlay in `flags`, if any. It only replaces test files and keeps their line numbers: an added
 * file would break `go fmt`, and coverage ignores overlays. Errors: UsageError.
 */
export function writeOverlay(folder: string, directory: string, flags = ''): string {
  const replacements = readOverlay(directory, flags);
  try {
    mkdirSync(folder, { recursive: true });
  } catch (error) {
    throw new UsageError(`cannot create the overlay's folder: ${messageOf(error)}`);
  }
  for (const [index, { host, files, hasGinkgo }] of findTestPackages(directory).entries()) {
    for (const { path } of files) {
      const source = readFileSync(replacements.get(path) || path, 'utf8');
      const wrapped = wrapCalls(source);
      const changed = path === host.path ? addHook(wrapped, hasGinkgo ? ['hook', 'ginkgo'] : ['hook']) : wrapped;
      if (changed === source) continue;
      // Without the suffix, a folder inside the module would become a package.
      const copy = join(folder, `${index}-${basename(path)}.txt`);
      writeFileSync(copy, changed);
      replacements.set(path, copy);
    }
  }
  const overlay = join(folder, 'overlay.json');
  writeFileSync(overlay, JSON.stringify({ Replace: Object.fromEntries(replacements) }));
  return overlay;
}

/** Returns the user's GOFLAGS. Setting the variable would hide those of `go env -w`. */
export function goFlags(): string {
  const options = { encoding: 'utf8', timeout: SUITE_LIMITS.goEnvMs } as const;
  return process.env['GOFLAGS'] || (spawnSync('go', ['env', 'GOFLAGS'], options).stdout?.trim() ?? '');
}

function readOverlay(directory: string, flags: string): Map<string, string> {
  const path = /.*-overlay=([^\s'"]+)/.exec(flags)?.[1];
  if (path === undefined) return new Map();
  try {
    const entries = Object.entries<string>(JSON.parse(readFileSync(resolve(directory, path), 'utf8')).Replace);
    return new Map(entries.map(([from, to]) => [resolve(directory, from), to && resolve(directory, to)]));
  } catch (error) {
    throw new UsageError(`GOFLAGS: cannot read the overlay ${path}: ${messageOf(error)}`);
  }
}

/** Passes the results of `Start()` and the function `manager.New` through the hook. Both keep their types. */
function wrapCalls(source: string): string {
  const started = source.replace(/^(\s*(?:if )?[\w.]+, \w+ :?= )([\w.]+\.Start\(\))(?![.,])/gm, '$1keelsonStarted($2)');
  if (!/^\s*"sigs\.k8s\.io\/controller-runtime\/pkg\/manager"/m.test(source)) return started;
  return started.replaceAll('= manager.New(', '= keelsonManagers(manager.New)(');
}

/** Appends files of `hook/` to a source file. Their imports get a prefix, because a package may use any name. */
function addHook(source: string, parts: readonly string[]): string {
  const imports = new Map<string, string>();
  let code = '';
  for (const part of parts) {
    const text = readFileSync(new URL(`../../fault-suite/hook/${part}.go`, import.meta.url), 'utf8');
    const [, block = '', declarations = ''] = /^import \((.*?)^\)(.*)/ms.exec(text) ?? [];
    for (const [, alias, path = ''] of block.matchAll(/(?:(\w+) )?"(.+)"/g)) imports.set(alias ?? basename(path), path);
    code += declarations;
  }
  const renamed = code.replace(/\b(\w+)\.(?=[A-Z])/g, (text, name) => (imports.has(name) ? `keelson_${text}` : text));
  const clauses = [...imports].map(([name, path]) => `; import keelson_${name} "${path}"`).join('');
  const end = /^\s*package\s+\w+/.exec(blankComments(source))?.[0].length ?? 0;
  return source.slice(0, end) + clauses + source.slice(end) + renamed;
}
