import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The header of a Go source file. */
export interface GoFile {
  readonly path: string;
  readonly packageName: string;
  /** The expression after `//go:build`, or ''. */
  readonly constraint: string;
  readonly imports: readonly string[];
}

/** A folder whose tests may start envtest. */
export interface TestPackage {
  /** The test file that imports envtest most directly. */
  readonly host: GoFile;
  /** The test files that are compiled only together with the host, including itself. */
  readonly files: readonly GoFile[];
  /** Reports whether the package, its tests or their dependencies in this module import a package. */
  readonly imports: (path: string) => boolean;
}

const ENVTEST = 'sigs.k8s.io/controller-runtime/pkg/envtest';

/**
 * Finds the test packages that import envtest, directly or not, in the module of `directory` and in the modules below.
 * It reads the sources instead of asking `go list`, because the build tags of a Makefile are unknown.
 */
export function findTestPackages(directory: string): TestPackage[] {
  const packages = new Map(readPackages(moduleOf(directory)?.root ?? directory, directory));
  // Libraries that wrap envtest, such as Flux's, are not read, and go by their names.
  const isEnvtest = (path: string): boolean => !packages.has(path) && /\/(?:envtest|testenv)$/.test(path);
  const reachesEnvtest = reaches(packages, isEnvtest);
  return [...packages].flatMap(([path, all]) => {
    const tests = all.filter(isTest).sort((a, b) => a.constraint.length - b.constraint.length);
    const host =
      tests.find(({ imports }) => imports.includes(ENVTEST)) ??
      tests.find(({ imports }) => [path, ...imports].some(reachesEnvtest));
    if (host === undefined) return [];
    const files = tests.filter(
      ({ packageName, constraint }) => packageName === host.packageName && ['', constraint].includes(host.constraint),
    );
    const direct = [path, ...tests.flatMap((file) => file.imports)];
    const imports = (wanted: string): boolean => direct.some(reaches(packages, (one) => one === wanted));
    return [{ host, files, imports }];
  });
}

/** Returns the folder and the import path of the module that contains a directory. */
export function moduleOf(directory: string): { readonly root: string; readonly path: string } | undefined {
  if (existsSync(join(directory, 'go.mod'))) return { root: directory, path: modulePathIn(directory) ?? '' };
  return dirname(directory) === directory ? undefined : moduleOf(dirname(directory));
}

const modulePathIn = (root: string): string | undefined =>
  /^\s*module\s+"?([^\s"]+)/m.exec(readFileSync(join(root, 'go.mod'), 'utf8'))?.[1];

/** Yields the import path and the files of each folder. */
function* readPackages(directory: string, inheritedPath: string): Generator<[string, GoFile[]]> {
  const entries = unlessDenied(() => readdirSync(directory, { withFileTypes: true })) ?? [];
  const names = entries.filter((entry) => entry.isFile()).map(({ name }) => name);
  const path = (names.includes('go.mod') ? modulePathIn(directory) : undefined) ?? inheritedPath;
  const sources = names.filter((name) => /^[^._].*\.go$/.test(name));
  const files = sources.flatMap((name) => unlessDenied(() => readHeader(join(directory, name))) ?? []);
  // `go mod tidy` does not provide for the imports of an ignored file.
  yield [path, files.filter(({ constraint }) => constraint.trim() !== 'ignore')];
  // Names with @ are in a module cache, which an overlay must not touch.
  for (const entry of entries)
    if (entry.isDirectory() && !/^[._]|@|^(?:vendor|testdata|node_modules)$/.test(entry.name))
      yield* readPackages(join(directory, entry.name), `${path}/${entry.name}`);
}

function unlessDenied<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (['EACCES', 'EPERM', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}

function readHeader(path: string): GoFile {
  const source = readFileSync(path, 'utf8');
  const [header = ''] = blankComments(source).split(/^(?:func|var|const|type)\b/m, 1);
  return {
    path,
    packageName: /\bpackage\s+(\w+)/.exec(header)?.[1] ?? '',
    constraint: /^\/\/go:build (.*)/m.exec(source.slice(0, header.length))?.[1] ?? '',
    imports: (header.match(/"[^"]+"/g) ?? []).map((quoted) => quoted.slice(1, -1)),
  };
}

/** Replaces comments with spaces. It ignores string literals, so the result is reliable only for a file's header. */
export const blankComments = (source: string): string =>
  source.replace(/\/\/.*|\/\*[\s\S]*?\*\//g, (comment) => ' '.repeat(comment.length));

const isTest = ({ path }: GoFile): boolean => path.endsWith('_test.go');

/** Returns a function that reports whether a package is a target or depends on one. */
function reaches(
  packages: ReadonlyMap<string, readonly GoFile[]>,
  isTarget: (path: string) => boolean,
): (path: string) => boolean {
  const known = new Map<string, boolean>();
  return function visit(path: string): boolean {
    if (!known.has(path)) {
      known.set(path, false); // Files with different build tags can form a cycle.
      const files = packages.get(path) ?? [];
      known.set(path, isTarget(path) || files.some((file) => !isTest(file) && file.imports.some(visit)));
    }
    return known.get(path) === true;
  };
}
