// Prints results as they arrive, and all failures again at the end, each with the command that repeats it.
import process from 'node:process';
import { isConformance } from './plan.mjs';
import { withSourceLines } from './stack.mjs';

const MARKS = { pass: '✔', fail: '✖', skip: 'skipped', note: 'ℹ' };
/** The number of processes whose cost the summary repeats. */
const COSTLIEST = 12;

/** @typedef {import('./plan.mjs').Job} Job */

/** The results of one run. */
export class Report {
  #options;
  #print;
  #counts = { pass: 0, skip: 0, withoutRecordings: 0 };
  /** The completed runs of `--repeat`, and the number of failures at the end of the last. */
  #runs = { count: 0, failed: 0, failures: 0 };
  /** @type {{ name: string, cpuSeconds: number }[]} */
  #costs = [];
  /** @type {{ job: Job, files: string[], text: string }[]} */
  #failures = [];
  /** The jobs that have reported all their tests. @type {Set<Job>} */
  #complete = new Set();

  /** @param {import('./options.mjs').Options} options @param {(text: string) => void} print */
  constructor(options, print) {
    this.#options = options;
    this.#print = print;
  }

  /** Adds the result of a test. @param {Job} job @param {import('./reporter.mjs').Result} result */
  add(job, { kind, names, text }) {
    if (kind === 'end') return void this.#complete.add(job);
    const suite = job.files.find((file) => names[0] === `test/${file}.test.ts`);
    const files = suite === undefined ? job.files : [suite];
    const title = (suite === undefined ? [job.name, ...names] : names.with(0, suite)).join(' > ');
    if (kind === 'fail') return this.#fail({ job, files, text: `${title}\n${indent(withSourceLines(text))}` });
    // Only recorded data that is not part of the project may be missing.
    if (kind === 'skip' && text.startsWith('no data:')) this.#counts.withoutRecordings++;
    else if (kind === 'skip' && this.#options['no-skips'])
      return this.#fail({ job, files, text: `${title}\n${indent(`skipped despite --no-skips: ${text}`)}` });
    if (kind !== 'note') this.#counts[kind]++;
    const { name, prefixes, repeat } = this.#options;
    const isVerbose = (prefixes.length > 0 || name !== undefined) && repeat === undefined;
    if (kind !== 'pass' || isVerbose) this.#print(`${MARKS[kind]} ${title}: ${text}\n`);
  }

  /** Adds the end of a process, and reports whether it passed. @param {Job} job @param {import('./job.mjs').Outcome} outcome */
  end(job, { failure, output, seconds, usage }) {
    const hasFailed = () => this.#failures.some((each) => each.job === job);
    if (!this.#complete.has(job) || (failure !== undefined && !hasFailed())) {
      const text = `${job.name}: ${failure ?? 'the process exited without reporting all tests'}\n${indent(output)}`;
      this.#fail({ job, files: job.files, text });
    }
    if (usage !== undefined) this.#costs.push({ name: job.name, cpuSeconds: usage.cpuSeconds });
    this.#print(`${hasFailed() ? 'FAIL' : 'ok  '} ${job.name} (${times(seconds, usage?.cpuSeconds)})\n`);
    return !hasFailed();
  }

  /** Adds the end of one run of `--repeat`. */
  endRun() {
    const hasFailed = this.#failures.length > this.#runs.failures;
    this.#runs.failures = this.#failures.length;
    this.#runs.failed += Number(hasFailed);
    this.#print(`run ${++this.#runs.count} of ${this.#options.repeat} ${hasFailed ? 'FAILED' : 'passed'}\n`);
  }

  /** Prints the summary, and reports whether the run passed. */
  close() {
    const { pass, skip, withoutRecordings } = this.#counts;
    const failed = this.#failures.length;
    this.#printCostliest();
    if (failed > 0) {
      // Some CI systems keep only the end of a long output.
      this.#print(`\nFailures:\n${this.#failures.map(({ text }) => `\n${MARKS.fail} ${text}`).join('')}`);
      const commands = new Set(this.#failures.map(({ files }) => this.#commandFor(files)));
      this.#print(`\nTo repeat them, on Node ${process.versions.node}:\n${indent([...commands].join('\n'))}`);
      const shared = this.#failures.find(({ job, files }) => files.length < job.files.length)?.files[0]?.split('/')[0];
      if (shared)
        this.#print(`If a file passes alone, an earlier one may have changed its process: npm test -- ${shared}/\n`);
    }
    if (pass + skip + failed === 0) this.#print('keelson: no test has run\n');
    const cpuSeconds = this.#costs.reduce((sum, cost) => sum + cost.cpuSeconds, 0);
    this.#print(`\n${times(process.uptime(), cpuSeconds)}\n`);
    if (this.#runs.count > 0) this.#print(`${this.#runs.failed} of ${this.#runs.count} runs under load failed\n`);
    // .ci/run reads this line.
    if (withoutRecordings > 0)
      this.#print(`${withoutRecordings} skipped for lack of recordings; see contributing/verification.md\n`);
    this.#print(`${pass} passed, ${failed} failed, ${skip} skipped\n`);
    return failed === 0 && pass + skip > 0;
  }

  #printCostliest() {
    if (this.#costs.length <= COSTLIEST) return;
    const costliest = this.#costs.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds).slice(0, COSTLIEST);
    const texts = costliest.map(({ name, cpuSeconds }) => `${name} ${cpuSeconds.toFixed(0)} s`);
    this.#print(`\nMost CPU time: ${texts.join(', ')}\n`);
  }

  /** @param {{ job: Job, files: string[], text: string }} failure */
  #fail(failure) {
    this.#failures.push(failure);
    this.#print(`${MARKS.fail} ${failure.text}`);
  }

  /** Names whole files, because the tests of a file may build on each other. @param {string[]} files */
  #commandFor(files) {
    const seed = process.env['KEELSON_SEED'];
    return [
      ...(seed === undefined ? [] : [`KEELSON_SEED=${seed}`]),
      files.some(isConformance) ? 'npm run acceptance --' : 'npm test --',
      ...(this.#options.release ? ['--release'] : []),
      ...(this.#options.repeat === undefined ? [] : [`--repeat ${this.#options.repeat}`]),
      ...(this.#options['no-skips'] ? ['--no-skips'] : []),
      ...files.map((file) => `test/${file}.test.ts`),
    ].join(' ');
  }
}

/** @param {string} text */
const indent = (text) => `${text.trimEnd().replace(/^(?=.)/gm, '    ')}\n`;

/** @param {number} seconds @param {number | undefined} cpuSeconds */
const times = (seconds, cpuSeconds) => `${seconds.toFixed(0)} s${cpuSeconds ? `, CPU ${cpuSeconds.toFixed(0)} s` : ''}`;
