// Makes one file of the compiled program and of the packages that it uses: Node reads and links a thousand modules for
// a second otherwise (docs/decisions/bundle.md). cli/bundle.ts runs it; without it the modules are loaded as they are.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { build, stop } from 'esbuild';
import { withConstants, withStaticImports } from './bundle-constants.mjs';

/**
 * Each bundle and the module it begins with. That of the command line also holds what programs import from the package,
 * and each command loads only its part. A member and an API server need all of their bundles, which are loaded at
 * once.
 */
const PROGRAMS = [
  { name: 'program', entry: 'embed/program.js', isLoadedAtOnce: false },
  { name: 'member-program', entry: 'cli/member-program.js', isLoadedAtOnce: true },
  { name: 'apiserver-program', entry: 'cli/apiserver-program.js', isLoadedAtOnce: true },
];

/**
 * Bundles each program into `dist/bundle/<name>.cjs`: an expression whose value is a function of (module, require,
 * directory). Its first line is a comment with the digest of the rest. ASCII only, so that it can be read without
 * decoding. Names stay as they are, for stack traces.
 */
export async function bundle(root) {
  const directory = join(root, 'dist', 'bundle');
  mkdirSync(directory, { recursive: true });
  const digests = await Promise.all(PROGRAMS.map((program) => bundleProgram(directory, program)));
  await stop(); // its process would live as long as this one: `npm start` goes on to run the cluster
  removeOldCaches(join(directory, 'caches'), digests);
}

/** Writes one bundle and returns the start of its digest. */
async function bundleProgram(directory, { name, entry, isLoadedAtOnce }) {
  const { outputFiles } = await build({
    entryPoints: [join(directory, '..', entry)],
    bundle: true,
    write: false,
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    charset: 'ascii',
    supported: { 'dynamic-import': false }, // code out of a cache cannot import
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'none',
    logLevel: 'warning',
    plugins: [ownModules(directory, { isLoadedAtOnce }), packages()],
  });
  const [{ text }] = outputFiles;
  const body = isLoadedAtOnce ? GLOBALS + withConstants(text) : text;
  const code = `(function(module,require,directory){var exports=module.exports={};${PLACES}${body}\n})`;
  const digest = createHash('sha256').update(code).digest('hex');
  writeFileSync(join(directory, `${name}.cjs`), `//${digest}\n${code}`);
  return digest.slice(0, 16);
}

/** Node defines these globals with getters, which would be called at every use. */
const GLOBALS = 'const{Buffer,performance,process}=globalThis;';

/** What V8 compiled of former bundles (cli/bundle.ts) is of no use to these. */
function removeOldCaches(directory, digests) {
  if (!existsSync(directory)) return;
  for (const name of readdirSync(directory))
    if (!digests.some((digest) => name.includes(digest))) rmSync(join(directory, name), { force: true });
}

/** For the two kinds of places below; where a package lies is known when it runs. */
const PLACES = `
const urlOfOwn=(path)=>require('node:url').pathToFileURL(require('node:path').join(directory,path)).href;
const urlOfPackage=(name)=>require('node:url').pathToFileURL(require.resolve(name)).href;
`;

/** Where the package of RocksDB has no binary, there may be the one that tools/prepare.mjs laid beside the program. */
const NO_BINARY = 'throw new Error("Unable to locate rocksdb-js native binding");';
const OWN_BINARY =
  "require('node:path').join(directory,'..','native',process.platform+'-'+process.arch+runtime+'.node')";

/**
 * Files that packages load at once for what nothing here asks of them: metrics of other processes, metrics that are
 * sent instead of fetched, traces beside metrics, and log lines that another thread writes.
 */
const UNUSED =
  /[\\/](?:prom-client[\\/]lib[\\/](?:cluster|pushgateway)|@opentelemetry[\\/]api[\\/].*|thread-stream[\\/]index)\.js$/;

/** Rewrites our modules for the bundle. A file still finds what lies relative to it, such as a worker. */
function ownModules(directory, { isLoadedAtOnce }) {
  return {
    name: 'own-modules',
    setup({ onLoad }) {
      onLoad({ filter: /[\\/]dist[\\/].*\.js$/ }, ({ path }) => {
        const own = relative(directory, path).replaceAll('\\', '/');
        if (own.startsWith('../../')) return undefined; // a package's folder of the same name
        const code = readFileSync(path, 'utf8').replaceAll('import.meta.url', `urlOfOwn(${JSON.stringify(own)})`);
        return { contents: isLoadedAtOnce ? withStaticImports(code) : code, loader: 'js' };
      });
    },
  };
}

/**
 * RocksDB's package still finds its binary half. What few processes need stays outside: fastify, which only the console
 * loads, and the server of grpc-js, which is there to be compared with ours.
 */
function packages() {
  return {
    name: 'packages',
    setup({ onLoad, onResolve }) {
      onResolve({ filter: /^(fastify|bufferutil|utf-8-validate)$/ }, ({ path }) => ({ path, external: true }));
      onResolve({ filter: /^@grpc\/grpc-js$/ }, ({ path, importer }) =>
        importer.endsWith('grpc-js-transport.js') ? { path, external: true } : undefined,
      );
      onLoad({ filter: UNUSED }, () => ({ contents: '', loader: 'js' }));
      onLoad({ filter: /[\\/]@harperfast[\\/]rocksdb-js[\\/]dist[\\/]index\.mjs$/ }, ({ path }) => ({
        contents: readFileSync(path, 'utf8')
          .replaceAll('import.meta.url', "urlOfPackage('@harperfast/rocksdb-js')")
          .replace(NO_BINARY, `return ${OWN_BINARY};`),
        loader: 'js',
      }));
    },
  };
}
