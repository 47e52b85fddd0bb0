import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { argumentsFor } from './arguments.ts';
import { execute, type Session } from './execute.ts';
import { describeFault } from './fault.ts';
import { SuiteInjector } from './injector.ts';
import { SUITE_LIMITS } from './limits.ts';
import { locatorFor, shorten } from './source-lines.ts';
import { type Run, type RunRequest, STOPPED, type Suite } from './suite.ts';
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

  /** Reports whether a file with one of these names may have been compiled into the binary, which lists its sources. */
  mayContain(files: readonly string[]): boolean {
    const program = readFileSync(this.#invocation.program);
    return [...new Set(files.map((file) => basename(file)))].some((name) => program.includes(`/${name}`));
  }

  async run(request: RunRequest): Promise<Run> {
    const { program, directory, args, env, hasGinkgo } = this.#invocation;
    const startMs = performance.now();
    const output = new TestOutput();
    const lagFile = join(this.#session.folder, 'lag');
    const watches = new Watches((lags) => (lags ? writeFileSync(lagFile, '') : rmSync(lagFile, { force: true })));
    const injector = new SuiteInjector(request, {
      watches,
      currentTest: () => output.running?.test.name,
      locate: locatorFor(directory),
      onFired: (fault) => output.note(`keelson: ${new Date().toISOString()}: ${describeFault(fault)}`),
    });
    const { tests } = request;
    const selection = { hasGinkgo, tests, hasFailingGoTest: this.#hasFailingGoTest };
    const signal = request.signal ?? this.#session.signal;
    const stop = new AbortController();
    const poll = setInterval(() => {
      if (request.stopsWhen?.({ results: output.results, fired: injector.fired, running: output.running }))
        stop.abort();
    }, SUITE_LIMITS.pollMs);
    const exit = await execute({ ...this.#session, signal }, [program, ...argumentsFor(args, selection)], {
      cwd: directory,
      env: {
        GOMEGA_DEFAULT_EVENTUALLY_TIMEOUT: `${SUITE_LIMITS.eventuallyMs}ms`,
        ...Object.fromEntries(env.map((entry) => entry.split(/=(.*)/s))),
        [CAPTURE]: undefined,
        GOCOVERDIR: undefined,
        KEELSON_SUITE_LAG_FILE: lagFile,
        KEELSON_SUITE_STACKS: this.#session.wantsStacks && tests === undefined ? '1' : undefined,
      },
      onLine: (line) => output.read(line),
      linkOf: (server) => injector.linkOf(server),
      timeoutMs: tests && this.#timeoutMs,
      stop: stop.signal,
    }).finally(() => {
      clearInterval(poll);
      watches.finish();
    });
    if (!signal.aborted) output.exit(stop.signal.aborted ? STOPPED : `the test binary ${exit.text}`);
    if (tests === undefined) {
      this.#timeoutMs = 2 * (performance.now() - startMs) + SUITE_LIMITS.runMarginMs;
      this.#hasFailingGoTest = output.results.some(({ test, hasPassed }) => !hasPassed && test.spec === undefined);
    }
    const run: Run = {
      results: output.results.map((result) => ({ ...result, message: result.message.map(shorten) })),
      writes: injector.writes,
      fired: injector.fired,
      dropped: injector.dropped(output.results),
      hasServer: exit.hasServer,
      serverErrors: exit.serverErrors,
      isSuccess: exit.isSuccess,
      log: output.log,
    };
    if (signal.aborted) request.onCutShort?.(run);
    signal.throwIfAborted();
    return run;
  }
}
