import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { messageOf } from '../../base/error-message.ts';
import { UsageError } from '../../config/usage-error.ts';
import { blankComments, findTestPackages, moduleOf, type TestPackage } from './go-packages.ts';
import { ask } from './program.ts';

const RUNTIME = 'sigs.k8s.io/controller-runtime';
/** The optional files of `hook/` and the package that each imports. Each package depends on those after it. */
const PARTS = [
  { name: 'root', needs: RUNTIME },
  { name: 'controller', needs: `${RUNTIME}/pkg/controller` },
  { name: 'manager', needs: `${RUNTIME}/pkg/manager` },
] as const;

/** The Go toolchain, as the overlay needs it. */
export interface Go {
  /** The user's GOFLAGS, including those of `go env -w`, which setting the variable would hide. */
  readonly flags: string;
  /** Reports whether a module can build these packages with its present go.mod and go.sum. */
  canImport(module: string, paths: readonly string[]): Promise<boolean>;
}

/** Returns the toolchain on the PATH. Without one, as when a Makefile brings its own, every import counts as possible. */
export async function findGo(signal?: AbortSignal): Promise<Go> {
  const flags =
    process.env['GOFLAGS'] || (await ask(['go', 'env', 'GOFLAGS'], { cwd: process.cwd(), signal })).output.trim();
  // With -mod=mod, the question would change go.mod.
  const list = ['go', 'list', ...(flags.includes('-mod=mod') ? ['-mod=readonly'] : [])];
  const answers = new Map<string, Promise<boolean>>();
  return {
    flags,
    canImport(module, paths) {
      const key = [module, ...paths].join(' ');
      const answer = answers.get(key) ?? ask([...list, ...paths], { cwd: module, signal }).then(({ code }) => !code);
      answers.set(key, answer);
      return answer;
    },
  };
}

/**
 * Writes a file for `go test -overlay` that adds the hook to the envtest packages around `directory`, and returns its
 * path. It extends the overlay in GOFLAGS, if any. It only replaces test files and keeps their line numbers: an added
 * file would break `go fmt`, and coverage ignores overlays. Errors: UsageError.
 */
export async function writeOverlay(folder: string, directory: string, go: Go): Promise<string> {
  const replacements = readOverlay(directory, go.flags);
  try {
    mkdirSync(folder, { recursive: true });
  } catch (error) {
    throw new UsageError(`cannot create the overlay's folder: ${messageOf(error)}`);
  }
  for (const [index, tested] of findTestPackages(directory).entries()) {
    const { host, files } = tested;
    const parts = await partsFor(tested, go);
    for (const { path } of files) {
      const source = readFileSync(replacements.get(path) || path, 'utf8');
      const wrapped = wrapCalls(source);
      const changed = path === host.path ? addHook(wrapped, parts) : wrapped;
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

/** Returns the files of `hook/` that a package can build. A tidy module lacks what only the other ones would need. */
async function partsFor({ host, imports }: TestPackage, go: Go): Promise<string[]> {
  const always = imports('github.com/onsi/ginkgo/v2') ? ['hook', 'ginkgo'] : ['hook'];
  const module = moduleOf(dirname(host.path))?.root ?? dirname(host.path);
  for (const [index, { needs }] of PARTS.entries()) {
    const parts = PARTS.slice(index);
    const paths = parts.map((part) => part.needs);
    // A library outside the module may import it too, and only Go knows those.
    if (imports(needs) || (await go.canImport(module, paths))) return [...always, ...parts.map(({ name }) => name)];
  }
  return always;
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
    const text = readFileSync(new URL(`../../../fault-search/suite/hook/${part}.go`, import.meta.url), 'utf8');
    const [, block = '', declarations = ''] = /^import \((.*?)^\)(.*)/ms.exec(text) ?? [];
    for (const [, alias, path = ''] of block.matchAll(/(?:(\w+) )?"(.+)"/g)) imports.set(alias ?? basename(path), path);
    code += declarations;
  }
  const renamed = code.replace(/\b(\w+)\.(?=[A-Z])/g, (text, name) => (imports.has(name) ? `keelson_${text}` : text));
  const clauses = [...imports].map(([name, path]) => `; import keelson_${name} "${path}"`).join('');
  const end = /^\s*package\s+\w+/.exec(blankComments(source))?.[0].length ?? 0;
  return source.slice(0, end) + clauses + source.slice(end) + renamed;
}
