// The program of a test process. Usage: process.mjs file|suites FILE...
import module from 'node:module';
import process from 'node:process';
import tls from 'node:tls';
import { pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { PLACEHOLDER } from './reporter.mjs';
import { HEAP_FLAGS, shortenResolution, suiteRunner } from './tuning.mjs';

const SUITE_TIMEOUT_MS = 300_000;
const EXIT_TIMEOUT_MS = 60_000;

const [mode, ...files] = process.argv.splice(2);
const isByName = process.execArgv.some((flag) => flag.startsWith('--test-name-pattern'));
const load = (/** @type {string} */ file) => import(pathToFileURL(`dist/test/${file}.test.js`).href);

// Child processes would inherit these flags.
process.execArgv = process.execArgv.filter((flag) => !HEAP_FLAGS.includes(flag));
// With inlining, optimizing takes a quarter of a shared process's CPU time, which short tests do not repay. Unlike an
// argument of Node, this setting does not reach child processes.
if (files.length > 1) setFlagsFromString('--no-turbo-inlining');
// Node 20 takes the order of key exchanges from the machine's OpenSSL settings. P-384 doubles the cost of a handshake.
if (process.versions.node.startsWith('20.')) Object.assign(tls, { DEFAULT_ECDH_CURVE: 'X25519:P-256:P-384:P-521' });
// Node 20 has no such cache.
/** @type {{ enableCompileCache?(folder: string): void }} */ (module).enableCompileCache?.('.cache/compiled');
shortenResolution(`${pathToFileURL('dist')}/`);
const { configureGlobal } = await import('fast-check');
configureGlobal({ seed: Number.parseInt(process.env['KEELSON_SEED'] ?? '1', 10) });

if (mode === 'file') await load(files[0] ?? '');
else await runSuites();

/**
 * Runs each file as a suite with the file's name, so that the modules under test are loaded and optimized only once. A
 * file is loaded when the one before it has ended.
 */
async function runSuites() {
  const runSuite = await suiteRunner({ isShared: files.length > 1, timeoutMs: SUITE_TIMEOUT_MS });
  const { test } = await import('node:test');
  for (const file of files)
    await runSuite(`test/${file}.test.ts`, async () => {
      // Node 22 and newer drop a suite that has no matching test yet, without waiting for the import.
      if (isByName) test.skip(PLACEHOLDER);
      await load(file);
    });
  setTimeout(() => {
    process.stderr.write(`keelson: a test left running: ${process.getActiveResourcesInfo()}; find it with --isolate\n`);
    process.exit(1);
  }, EXIT_TIMEOUT_MS).unref();
}
