import { SUITE_LIMITS } from './limits.ts';
import type { Progress, Test, TestResult } from './suite.ts';

/** Precedes the lines of `-test.v=test2json` and of `hook/ginkgo.go`, possibly in the middle of other output. */
const MARKER = '\x16';

interface OpenTest {
  readonly test: Test;
  readonly parent: OpenTest | undefined;
  readonly message: string[];
  readonly startMs: number;
  hasSpecs: boolean;
  hasFailedChild: boolean;
}

/** Follows the output of a test binary that runs one test at a time. */
export class TestOutput {
  readonly results: TestResult[] = [];
  readonly #log: string[] = [];
  readonly #open = new Map<string, OpenTest>();
  readonly #specCounts = new Map<string, number>();
  #current: OpenTest | undefined;
  #panic: string | undefined;
  #messageLines = 0;

  get running(): Progress['running'] {
    return this.#current;
  }

  get log(): readonly string[] {
    return this.#log.slice(-SUITE_LIMITS.logLines);
  }

  read(raw: string): void {
    const marker = raw.lastIndexOf(MARKER);
    const line = raw.slice(marker + 1).replace(/[^\P{Cc}\t]/gu, '');
    const [, word = '', rest = ''] = (marker >= 0 && /^\s*(?:===|---) ([A-Z]+):? ?(.*)/.exec(line)) || [];
    if (!['SPEC', 'WHY', 'END', 'NAME'].includes(word)) this.note(line);
    if (word === '') this.#readText(line);
    else this.#readEvent(word, rest);
  }

  /** Adds a line to the log. */
  note(line: string): void {
    if (this.#log.push(line) > 2 * SUITE_LIMITS.logLines) this.#log.splice(0, SUITE_LIMITS.logLines);
  }

  /** Fails the test during which the process ended, if any. */
  exit(reason: string): void {
    this.#current?.message.push(this.#panic ?? reason);
    this.#end(this.#current, 'FAIL');
  }

  #readText(line: string): void {
    if (/^(?:panic|fatal error): /.test(line)) this.#panic ??= line;
    const open = this.#current;
    if (open === undefined || open.test.spec !== undefined || !line.startsWith('    ')) return;
    // The start of a message says the most. Its further lines are indented twice.
    this.#messageLines = line.startsWith('        ') ? this.#messageLines + 1 : 1;
    if (this.#messageLines > SUITE_LIMITS.messageLines / 2) return;
    if (open.message.push(line.slice(4)) > SUITE_LIMITS.messageLines) open.message.shift();
  }

  #readEvent(word: string, rest: string): void {
    const [name = ''] = rest.trim().split(' ');
    const [goTest = ''] = name.split('/');
    const current = this.#current;
    if (word === 'RUN') this.#begin({ name, goTest, group: goTest }, this.#parentOf(name));
    else if (word === 'CONT') this.#current = this.#open.get(name);
    else if (word === 'PAUSE') this.#current = this.#open.get(name)?.parent;
    else if (['PASS', 'FAIL', 'SKIP'].includes(word)) this.#end(this.#open.get(name), word);
    else if (word === 'SPEC' && current !== undefined) this.#beginSpec(rest, current);
    else if (current?.test.spec === undefined) return;
    else if (word === 'END') this.#end(current, SPEC_STATES.get(name) ?? 'FAIL');
    else if (word === 'WHY' && current.message.length < SUITE_LIMITS.messageLines) current.message.push(rest);
  }

  /** A subtest's own name may contain slashes. */
  #parentOf(name: string): OpenTest | undefined {
    const prefix = name.slice(0, Math.max(0, name.lastIndexOf('/')));
    return prefix === '' ? undefined : (this.#open.get(prefix) ?? this.#parentOf(prefix));
  }

  #beginSpec(json: string, parent: OpenTest): void {
    parent.hasSpecs = true;
    const [spec, group] = parseNames(json);
    if (spec === undefined || group === undefined) return;
    const count = (this.#specCounts.get(spec) ?? 0) + 1;
    this.#specCounts.set(spec, count);
    this.#begin({ name: count === 1 ? spec : `${spec} #${count}`, goTest: parent.test.goTest, spec, group }, parent);
  }

  #begin(test: Test, parent: OpenTest | undefined): void {
    this.#current = { test, parent, message: [], startMs: performance.now(), hasSpecs: false, hasFailedChild: false };
    this.#open.set(test.name, this.#current);
  }

  #end(open: OpenTest | undefined, state: string): void {
    if (open === undefined) return;
    const { test, parent, message, startMs } = open;
    const result = { test, startMs, endMs: performance.now() };
    this.#open.delete(test.name);
    // The result of a parallel test can follow the start of the next.
    if (this.#current === open) this.#current = parent;
    if (state === 'PASS' && !open.hasSpecs) this.results.push({ ...result, hasPassed: true, message: [] });
    if (state !== 'FAIL') return;
    if (parent !== undefined) parent.hasFailedChild = true;
    if (!open.hasFailedChild) this.results.push({ ...result, hasPassed: false, message });
  }
}

const SPEC_STATES = new Map([
  ['passed', 'PASS'],
  ['skipped', 'SKIP'],
  ['pending', 'SKIP'],
]);

function parseNames(json: string): readonly string[] {
  try {
    return (JSON.parse(json) as unknown[]).map(String);
  } catch {
    return []; // The line was too long, and was cut.
  }
}
