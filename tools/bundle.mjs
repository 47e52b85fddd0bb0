// Bundles each compiled program with its packages into one file, which starts much faster than a thousand modules
// (contributing/decisions/bundle.md). server/process/bundle.ts runs the bundles; without them the modules are loaded one by one.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { build, stop } from 'esbuild';
import { licenseNotices } from './licenses.mjs';

/** The bundles and their entry modules. `program` has all commands, each loaded on demand. */
const PROGRAMS = [
  { name: 'program', entry: 'cli/program.js' },
  { name: 'embed-program', entry: 'embed/start-cluster.js' },
  { name: 'member-program', entry: 'cli/member-program.js' },
  { name: 'health-program', entry: 'cli/health-program.js' },
  { name: 'apiserver-part', entry: 'server/master-process/apiserver-program.js' },
  { name: 'apiserver-program', entry: 'cli/apiserver-program.js' },
  { name: 'dispatcher-program', entry: 'server/master-process/workers/dispatcher-program.js' },
  { name: 'proof-program', entry: 'server/master-process/proof-program.js' },
  { name: 'workloads-program', entry: 'server/controllers/workloads-program.js' },
];

/**
 * The providers of AWS's SDK that backup/stores/s3-credentials.ts loads for a role. They are a file of their own, so
 * that no other process reads them, and users get the locked versions (contributing/decisions/s3.md).
 */
const AWS_PROVIDERS =
  "export { fromHttp, fromIni, fromInstanceMetadata, fromTokenFile } from '@aws-sdk/credential-providers';";

/** Packages that are loaded from node_modules: three that few processes need, and the optional add-ons of `ws`. */
const EXTERNAL = ['fastify', '@grpc/grpc-js', 'protobufjs', 'bufferutil', 'utf-8-validate'];

/** The load of a package on first use. In a bundle, its code comes from the code cache too. */
const LAZY_PACKAGE = /createRequire\(import\.meta\.url\)\(("yaml")\)/g;

/** Replacements for `import.meta.url`, which resolve at run time. */
const URL_HELPERS = `
const urlOfOwn=(path)=>require('node:url').pathToFileURL(require('node:path').join(directory,path)).href;
const urlOfPackage=(name)=>require('node:url').pathToFileURL(require.resolve(name)).href;
`;

/** The packages that are also loaded outside a program. The thread of frozen views needs the edited binding. */
const LIBRARIES = [
  { name: 'aws-credentials', contents: AWS_PROVIDERS, banner: '' },
  {
    name: 'rocksdb',
    contents: "export * from '@harperfast/rocksdb-js';",
    banner: `'use strict';const directory=__dirname;${URL_HELPERS}`,
  },
];

/** The globals that a bundle takes from its caller, so that a test's fake timers do not reach it (embed/real-time.ts). */
const TIME_GLOBALS = 'setTimeout,setInterval,setImmediate,clearTimeout,clearInterval,clearImmediate,performance,Date';

/**
 * The start of a bundle's function. Strict mode is that of the modules. Node defines `Buffer` and `process` with getters,
 * which every use would call.
 */
const PROLOGUE = `'use strict';const{${TIME_GLOBALS}}=globals,{Buffer,process}=globalThis;var exports=module.exports={};`;

/** Edits of files of packages. The build fails when an edit matches no file, or a replacement finds nothing. */
const PACKAGE_EDITS = [
  // These files are loaded eagerly, for features that Keelson does not use.
  { file: /\/prom-client\/lib\/cluster\.js$/, edit: () => '' },
  { file: /\/prom-client\/lib\/pushgateway\.js$/, edit: () => '' },
  { file: /\/@opentelemetry\/api\/.*\.c?js$/, edit: () => '' },
  { file: /\/thread-stream\/index\.js$/, edit: () => '' },
  {
    // Finds the native binary next to the package or, failing that, where tools/prepare.mjs copied it.
    file: /\/@harperfast\/rocksdb-js\/dist\/index\.mjs$/,
    /** @param {string} code */
    edit: (code) =>
      replaced(
        replaced(code, 'import.meta.url', "urlOfPackage('@harperfast/rocksdb-js')"),
        'throw new Error("Unable to locate rocksdb-js native binding");',
        "return require('node:path').join(directory,'..','native',process.platform+'-'+process.arch+runtime+'.node');",
      ),
  },
  {
    // A program that hangs would stay for good, once for every attempt. The limit is below S3_LIMITS.credentialsMs.
    file: /\/credential-provider-process\/dist-es\/resolveProcessCredentials\.js$/,
    /** @param {string} code */
    edit: (code) =>
      replaced(
        code,
        'execPromise(credentialProcess)',
        "execPromise(credentialProcess,{timeout:25000,killSignal:'SIGKILL'})",
      ),
  },
  {
    // With NODE_USE_ENV_PROXY, Node's global agent would send requests for instance metadata to a proxy.
    file: /\/credential-provider-imds\/dist-es\/remoteProvider\/httpRequest\.js$/,
    /** @param {string} code */
    edit: (code) => replaced(code, '...options,', '...options,agent:false,'),
  },
];

/**
 * Replaces every occurrence of `text`. Throws when there is none.
 * @param {string} code @param {string} text @param {string} replacement
 */
export function replaced(code, text, replacement) {
  if (!code.includes(text)) throw new Error(`tools/bundle.mjs: found nothing to replace for ${text}`);
  return code.replaceAll(text, () => replacement);
}

/**
 * What a bundle was made from: the paths of our own modules and of the packages' files. `digest` names its code caches.
 * @typedef {{ modules: string[], packageFiles: string[], digest?: string }} Bundled
 */

/**
 * Writes `dist/bundle/<name>.cjs` for each program that is not in `current`, and the license notices of the packages in
 * all bundles. Returns the records of all bundles. A bundle is an expression whose value is a function of (module,
 * require, directory, globals). Its first line is a comment with the digest of the rest. It is ASCII, so that it can be
 * read without decoding, and keeps all names, for stack traces.
 * @param {string} root @param {Record<string, Bundled>} current @returns {Promise<Record<string, Bundled>>}
 */
export async function bundle(root, current) {
  const directory = join(root, 'dist', 'bundle');
  mkdirSync(directory, { recursive: true });
  const bundles = { ...current };
  await Promise.all([
    ...LIBRARIES.map(async (library) => (bundles[library.name] ??= await bundleLibrary(directory, library))),
    ...PROGRAMS.map(async (program) => (bundles[program.name] ??= await bundleProgram(directory, program))),
  ]);
  await stop(); // Otherwise esbuild's process would run for as long as the cluster of `npm start`.
  const files = Object.values(bundles).flatMap(({ packageFiles }) => packageFiles);
  for (const { file } of PACKAGE_EDITS)
    if (!files.some((path) => file.test(path.replaceAll('\\', '/'))))
      throw new Error(`tools/bundle.mjs: no bundled file matches ${file}`);
  writeFileSync(join(directory, 'THIRD-PARTY-NOTICES.txt'), licenseNotices(files));
  removeOldCaches(join(directory, 'caches'), Object.values(bundles));
  return bundles;
}

/** @param {string} directory @param {{ name: string, entry: string }} program @returns {Promise<Bundled>} */
async function bundleProgram(directory, { name, entry }) {
  const { outputFiles, metafile, warnings } = await build({
    entryPoints: [join(directory, '..', entry)],
    absWorkingDir: directory,
    bundle: true,
    write: false,
    metafile: true,
    external: EXTERNAL,
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    charset: 'ascii',
    supported: { 'dynamic-import': false }, // Code from a code cache cannot call import().
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'none',
    logLevel: 'warning',
    plugins: [editing(directory)],
  });
  // One such warning is a use of `import.meta` that was not replaced, and would be undefined at run time.
  if (warnings.length > 0) throw new Error(`tools/bundle.mjs: esbuild reported warnings for ${name}`);
  const text = outputFiles.map((file) => file.text).join('');
  const code = `(function(module,require,directory,globals){${PROLOGUE}${URL_HELPERS}${toAscii(text)}\n})`;
  const digest = createHash('sha256').update(code).digest('hex');
  writeFileSync(join(directory, `${name}.cjs`), `//${digest}\n${code}`);
  return { ...sortInputs(directory, Object.keys(metafile.inputs)), digest: digest.slice(0, 16) };
}

/**
 * Writes one of LIBRARIES as an ordinary CommonJS module.
 * @param {string} directory @param {{ name: string, contents: string, banner: string }} library @returns {Promise<Bundled>}
 */
async function bundleLibrary(directory, { name, contents, banner }) {
  const { metafile } = await build({
    stdin: { contents, resolveDir: directory },
    banner: { js: banner },
    absWorkingDir: directory,
    outfile: `${name}.cjs`,
    bundle: true,
    metafile: true,
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    mainFields: ['module', 'main'], // Unused code can be left out only of ES modules.
    conditions: ['module'],
    // The warning concerns later versions of the SDK, and would interrupt the JSON log.
    define: { 'process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED': '"true"' },
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'none',
    logLevel: 'warning',
    plugins: [editing(directory)],
  });
  const used = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.keys(inputs));
  return sortInputs(directory, used.filter(isOfPackage));
}

/** @param {string} directory @param {string[]} inputs paths relative to `directory` */
const sortInputs = (directory, inputs) => ({
  modules: inputs.filter((path) => !isOfPackage(path)).map((path) => resolve(directory, path)),
  packageFiles: inputs.filter(isOfPackage).map((path) => resolve(directory, path)),
});

/**
 * server/process/bundle.ts reads one byte per character, and esbuild leaves non-ASCII characters in regular expressions.
 * @param {string} code
 */
const toAscii = (code) =>
  code.replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Reports whether a path relative to dist/bundle is outside dist/. @param {string} path */
const isOfPackage = (path) => path.startsWith('../../');

/**
 * Applies PACKAGE_EDITS, and lets our own modules find the files next to them, such as a worker.
 * @param {string} directory @returns {import('esbuild').Plugin}
 */
function editing(directory) {
  return {
    name: 'edits',
    setup({ onLoad }) {
      onLoad({ filter: /\.[cm]?js$/ }, ({ path }) => {
        const own = relative(directory, path).replaceAll('\\', '/');
        const code = readFileSync(path, 'utf8');
        if (!isOfPackage(own)) {
          const withPackages = code.replaceAll(LAZY_PACKAGE, 'require($1)');
          const contents = withPackages.replaceAll('import.meta.url', `urlOfOwn(${JSON.stringify(own)})`);
          return { contents, loader: 'js' };
        }
        const found = PACKAGE_EDITS.find(({ file }) => file.test(own));
        if (found === undefined) return undefined;
        return { contents: found.edit(code), loader: 'js' };
      });
    },
  };
}

/**
 * Removes the code caches (server/process/bundle.ts) of earlier bundles.
 * @param {string} directory @param {Bundled[]} bundles
 */
function removeOldCaches(directory, bundles) {
  if (!existsSync(directory)) return;
  for (const name of readdirSync(directory))
    if (!bundles.some(({ digest }) => digest !== undefined && name.includes(digest)))
      rmSync(join(directory, name), { force: true });
}
