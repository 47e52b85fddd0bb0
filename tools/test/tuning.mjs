// Saves CPU time in a test's own process. The programs that a test starts run as they do for users.
import asyncHooks from 'node:async_hooks';
import module from 'node:module';
import process from 'node:process';

/**
 * The flags of shared processes and simulations, which create many short-lived objects. Threads for the collector only
 * add work when the tests fill the cores.
 */
export const HEAP_FLAGS = [
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--initial-old-space-size=256',
  '--single-threaded-gc',
];

/**
 * Resolves the relative imports of the modules in a folder without the file system, which saves a quarter of their
 * loading time. Node 20 has no such hook.
 * @param {string} folder a URL
 */
export function shortenResolution(folder) {
  /** @type {(specifier: string, context: { parentURL?: string }, next: Function) => object} */
  const resolve = (specifier, context, next) =>
    /^\..*\.js$/.test(specifier) && context.parentURL?.startsWith(folder)
      ? { url: new URL(specifier, context.parentURL).href, format: 'module', shortCircuit: true }
      : next(specifier, context);
  /** @type {{ registerHooks?(hooks: object): void }} */ (module).registerHooks?.({ resolve });
}

/**
 * Returns a function that runs a file as a suite. Call it before node:test is loaded.
 *
 * On Node 20, node:test follows every promise to find the test that adds a hook or causes an uncaught error, which
 * doubles the cost of a simulation. With `isShared`, it does so only while a file is loaded. Whatever happens after the
 * first `await` of a test then counts for the test's file.
 * @param {{ isShared: boolean, timeoutMs: number }} options
 * @returns {Promise<(name: string, load: () => Promise<void>) => Promise<void>>}
 */
export async function suiteRunner({ isShared, timeoutMs }) {
  const { AsyncResource, createHook, executionAsyncId } = asyncHooks;
  const outsideOfTests = new AsyncResource('runner');
  /** The tests and suites of the current file, by their async IDs. @type {Map<number, { buildSuite?: unknown }>} */
  const tests = new Map();
  /** @type {import('node:async_hooks').AsyncHook | undefined} */
  let tracking;
  /** The suite whose tests are running. @type {number | undefined} */
  let suiteId;
  if (isShared && process.versions.node.startsWith('20.')) {
    asyncHooks.createHook = (callbacks) =>
      (tracking = createHook({
        ...callbacks,
        init(id, type, triggerId, resource) {
          if (type === 'Test') tests.set(id, resource);
          callbacks.init?.(id, type, triggerId, resource);
        },
      }));
    asyncHooks.executionAsyncId = () =>
      suiteId === undefined || tests.has(executionAsyncId()) ? executionAsyncId() : suiteId;
  }
  const { describe } = await import('node:test');
  Object.assign(asyncHooks, { createHook, executionAsyncId });
  return async (name, load) => {
    const build = async () => {
      const id = executionAsyncId();
      await load();
      // A suite in the file may add its tests after an `await`.
      for (const [other, test] of tests) if (other !== id) await test.buildSuite;
      tracking?.disable();
      suiteId = id;
    };
    tracking?.enable();
    await outsideOfTests.runInAsyncScope(() => describe(name, { timeout: timeoutMs }, build));
    suiteId = undefined;
    tests.clear();
  };
}
