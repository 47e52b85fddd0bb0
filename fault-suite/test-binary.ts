import { rmSync, writeFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { argumentsFor } from './arguments.ts';
import { execute, type Session } from './execute.ts';
import { describeFault } from './fault.ts';
import { SuiteInjector } from './injector.ts';
import { SUITE_LIMITS } from './limits.ts';
import type { Run, RunRequest, Suite } from './suite.ts';
import { TestOutput } from './test-output.ts';
import { Watches } from './watches.ts';

/** The variable with the folder in which `hook/hook.go` saves a binary and its `Invocation`. */
export const CAPTURE = 'KEELSON_SUITE_CAPTURE';

/** How the user's command started a test binary. */
export interface Invocation {
  readonly program: string;
  readonly directory: string;
  readonly args: readonly string[];
  /** As `NAME=VALUE`. */
  readonly env: readonly string[];
  readonly hasGinkgo: boolean;
}

/** A suite that runs as a process. */
export class TestBinary implements Suite {
  readonly name: string;
  /** Equal for invocations that run the same tests. */
  readonly identity: string;
  readonly #session: Session;
  readonly #invocation: Invocation;
  /** Both are known after a run of all tests. */
  #timeoutMs: number | undefined;
  #hasFailingGoTest = true;

  constructor(session: Session, invocation: Invocation) {
    const { directory, program, args } = invocation;
    this.name = relative(process.cwd(), directory) || '.';
    this.identity = [this.name, basename(program), ...argumentsFor(args, invocation)].join(' ');
    this.#session = session;
    this.#invocation = invocation;
  }

  async run(request: RunRequest): Promise<Run> {
    const { program, directory, args, env, hasGinkgo } = this.#invocation;
    const startMs = performance.now();
    const output = new TestOutput();
    const lagFile = join(this.#session.folder, 'lag');
    const watches = new Watches((lags) => (lags ? writeFileSync(lagFile, '') : rmSync(lagFile, { force: true })));
    const injector = new SuiteInjector(request, {
      watches,
      currentTest: () => output.current,
      onFired: (fault) => output.note(`keelson: ${new Date().toISOString()}: ${describeFault(fault)}`),
    });
    const selection = { hasGinkgo, tests: request.tests, hasFailingGoTest: this.#hasFailingGoTest };
    const exit = await execute(this.#session, [program, ...argumentsFor(args, selection)], {
      cwd: directory,
      env: {
        GOMEGA_DEFAULT_EVENTUALLY_TIMEOUT: `${SUITE_LIMITS.eventuallyMs}ms`,
        ...Object.fromEntries(env.map((entry) => entry.split(/=(.*)/s))),
        [CAPTURE]: undefined,
        GOCOVERDIR: undefined,
        KEELSON_SUITE_LAG_FILE: lagFile,
      },
      onLine: (line) => output.read(line),
      linkOf: (server) => injector.linkOf(server),
      timeoutMs: this.#timeoutMs,
    }).finally(() => watches.finish());
    const { signal } = this.#session;
    if (!signal.aborted) output.exit(`the test binary ${exit.text}`);
    if (request.tests === undefined) {
      this.#timeoutMs = 2 * (performance.now() - startMs) + SUITE_LIMITS.runMarginMs;
      this.#hasFailingGoTest = output.results.some(({ test, hasPassed }) => !hasPassed && test.spec === undefined);
    }
    const run: Run = {
      results: output.results.map((result) => ({ ...result, message: result.message.map(shorten) })),
      writes: injector.writes.map((write) => ({ ...write, site: shorten(write.site) })),
      fired: injector.fired,
      hasServer: exit.hasServer,
      isSuccess: exit.isSuccess,
      log: output.log,
    };
    if (signal.aborted) request.onCutShort?.(run);
    signal.throwIfAborted();
    return run;
  }
}

/** Makes a path in the text relative to the working directory, if it is below that. */
export const shorten = (text: string): string => text.replace(`${process.cwd()}/`, '');
