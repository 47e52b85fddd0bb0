import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { describeLastError } from '../../fault-search/exercise.ts';
import { readReplay, replayText } from '../../fault-search/replay-file.ts';
import { reportHtml } from '../../fault-search/report/html.ts';
import { reportJunit } from '../../fault-search/report/junit.ts';
import { resultOf, writeReports } from '../../fault-search/report/of-run.ts';
import { reportText } from '../../fault-search/report/text.ts';
import { settingsOf } from '../../fault-search/settings.ts';
import { Timeline } from '../../fault-search/timeline.ts';
import type { Failure, Verdict } from '../../fault-search/verdict.ts';

const directory = mkdtempSync(join(tmpdir(), 'keelson-replay-'));
after(() => rmSync(directory, { recursive: true }));

writeFileSync(join(directory, 'operator.sh'), '');

const MARKUP = '</pre><script>"&\u0007';
const test = {
  directory,
  program: ['sh', 'operator.sh', MARKUP],
  flags: new Map([
    ['workload', `echo 'a, ü'\0${MARKUP}`],
    ['replicas', '2'],
  ]),
};
const timeline = new Timeline();
timeline.begin({ kind: 'step', source: MARKUP, text: MARKUP }, 'step', MARKUP);
timeline.add({ kind: 'fault', source: 'fault', text: MARKUP });
const failure: Failure = {
  run: 1,
  step: 2,
  isReproduced: true,
  faults: [
    {
      kind: 'kill',
      at: {
        step: 2,
        by: 'program',
        verb: 'create',
        resource: 'secrets',
        nth: 1,
        counts: 'changes',
        object: '<script>',
      },
    },
  ],
  findings: [
    { kind: 'different', subject: MARKUP, text: MARKUP, objects: { expected: 'a: 1', actual: `a: ${MARKUP}` } },
    { kind: 'exited', subject: MARKUP, text: MARKUP, output: [MARKUP] },
  ],
  timeline,
};

describe('a replay file', () => {
  const text = replayText(test, failure, join(directory, 'replay.json'));
  const read = (contents: string | Buffer) => {
    writeFileSync(join(directory, 'replay.json'), contents);
    return readReplay(join(directory, 'replay.json'));
  };

  for (const [name, contents] of [
    ['as written', text],
    ['with a byte-order mark and CRLF', `\ufeff${text.replaceAll('\n', '\r\n')}\r\n\r\n`],
    ['in UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['with other case and a number', text.replace('"kill"', '"Kill"').replace('"2"', '2')],
  ] as const)
    it(`is read ${name}`, () => assert.deepEqual(read(contents), { test, faults: failure.faults }));

  it('has no path of this checkout', () => {
    const program = [join(directory, 'operator.sh')];
    const file = JSON.parse(replayText({ ...test, program }, failure, join(directory, 'report', 'replay.json')));
    assert.deepEqual([file.directory, file.program], ['..', ['./operator.sh']]);
  });

  for (const [name, recorded, program, expected] of [
    ['its directory if the files are only there', directory, 'operator.sh', directory],
    ['the current directory on another machine', join(directory, 'absent'), 'operator.sh', process.cwd()],
    ['the current directory if that is another checkout', directory, 'package.json', process.cwd()],
    ['the current directory after it was moved', '..', 'make', process.cwd()],
  ] as const)
    it(`runs in ${name}`, () => {
      writeFileSync(join(directory, 'package.json'), '');
      const file = { ...JSON.parse(text), directory: recorded, program: [program] };
      assert.equal(read(JSON.stringify(file)).test.directory, expected);
    });

  for (const [contents, message] of [
    ['\n', /the file is empty/],
    [text.slice(0, 60), /is not JSON/],
    ['[]', /not a replay file/],
    ['{"format": "keelson-chaos-test/1"}', /use keelson chaos test --replay/],
    [text.replace('"kill"', '"melt"'), /fault 1: "kind" must be one of kill, /],
    [text.replace('"step": 2', '"step": 3'), /fault 1: "step" must be a whole number from 0 to 2/],
    [text.replace('"replicas"', '"copies"'), /unknown flag "copies"/],
  ] as const)
    it(`is rejected with ${message}`, () => assert.throws(() => read(contents), { name: 'UsageError', message }));
});

describe('a test is rejected', () => {
  for (const [program, flags, message] of [
    ['sh', { workload: ' ' }, /--workload must not be empty/],
    ['sh', { replicas: '0' }, /--replicas: must be a whole number from 1 to 5/],
    ['sh', { ignore: ':a' }, /--ignore: must be KIND/],
    ['sh', { 'settle-time': '0' }, /--settle-time: must be from 1ms/],
    ['sh', { 'recovery-time': '1m' }, /--step-timeout must be longer/],
    ['sh', { manifests: 'absent' }, /absent does not exist/],
    ['sh', { 'apiserver-flag': 'colour=blue' }, /has no flag --colour/],
    ['./absent', {}, /the program .\/absent was not found/],
    ['test.yaml', {}, /name a test file with --file/],
    ['go run .', {}, /separate words/],
    [directory, {}, /is not executable/],
  ] as const)
    it(`with ${message}`, () => {
      const given = new Map(Object.entries({ workload: 'true', ...flags }));
      assert.throws(() => settingsOf({ directory, program: [program], flags: given }), { name: 'UsageError', message });
    });
});

it("explains a failed command by the program's last error in that step", () => {
  const timeline = new Timeline();
  timeline.add({ kind: 'step', source: 'step 1', text: 'kubectl delete' });
  for (const text of ['ERROR conflict', 'ERROR no matches for kind "Route"', 'INFO retrying'])
    timeline.add({ kind: 'output', source: 'replica-1', text });
  assert.match(describeLastError(timeline).join('\n'), /last error: .*"Route"\n.*add its CustomResourceDefinition/);
  timeline.add({ kind: 'step', source: 'step 2', text: 'false' });
  assert.deepEqual(describeLastError(timeline), []);
});

describe('the reports', () => {
  const files = { junit: '' };
  const htmlOf = (one: Verdict, replays: readonly string[]): string => reportHtml(one, resultOf(one, replays, files));
  const runs = [
    { number: 1, isSystematic: true, faults: failure.faults, result: 'failed', text: MARKUP, durationMs: 1 },
  ] as const;
  const verdict: Verdict = {
    command: 'run',
    test,
    outcome: 'failed',
    requiresComplete: false,
    summary: MARKUP,
    output: [MARKUP],
    runs,
    failures: [failure],
    unconfirmed: [{ ...failure, isReproduced: false }],
    repaired: [{ ...failure, afterMs: 61_000 }],
    warnings: failure.findings.map((finding) => ({ finding, faults: failure.faults })),
    accepted: [MARKUP],
    baseline: [{ step: 1, durationMs: 1, writes: [MARKUP], error: MARKUP }],
    coverage: [
      {
        group: 'kill',
        tried: 1,
        untried: failure.faults.map((fault) => ({ fault, type: 'open', reason: 'not reached' })),
      },
    ],
    notCompared: [MARKUP],
    durationMs: 1,
  };

  it("keep users' text as text in HTML", () => {
    const html = htmlOf(verdict, [MARKUP]);
    assert.doesNotMatch(html, /<script|https?:\/\//);
    assert.match(html, /<span class="added">\+ a: &lt;\/pre&gt;&lt;script&gt;&quot;&amp;/);
  });

  it('start with an index, and group failures by cause', () => {
    const at = { step: 1, by: 'program', verb: 'create', resource: 'secrets', nth: 1 } as const;
    const faults = [
      { kind: 'kill', at },
      { kind: 'stale-read', at, resource: 'pods' },
      { kind: 'lose-response', at: { ...at, step: 2 } },
    ] as const;
    const failures = faults.map((fault, i): Failure => {
      const findings = [{ kind: 'missing', subject: '', text: `finding ${i}` }] as const;
      return { ...failure, run: i + 1, faults: [fault], findings };
    });
    const [long, replays] = [{ ...verdict, failures }, ['a', 'b', 'c']];
    const lines = reportText(resultOf(long, replays, files)).split('\n');
    assert.deepEqual(lines.slice(0, 6), [
      '3 failures with 2 causes:',
      '  1. the program is interrupted after its create of secrets',
      '     - run 1: finding 0',
      '     - run 3: finding 2',
      '  2. a list of pods is stale',
      '     - run 2: finding 1',
    ]);
    assert.deepEqual(
      lines.flatMap((line) => /^Cause \d|(?<=chaos replay )\w/.exec(line)?.[0] ?? []),
      ['Cause 1', 'a', 'c', 'Cause 2', 'b'],
    );
    const html = htmlOf(long, replays);
    const anchors = (pattern: RegExp) => [...html.matchAll(pattern)].map(([, id]) => id);
    assert.deepEqual(anchors(/<li><a href="#(\w+)"/g), anchors(/<(?:section|article) id="(\w+)"/g));
    assert.deepEqual(anchors(/<article id="(\w+)"/g), ['f0', 'f2', 'f1', 'f3']);
  });

  it('print warnings whatever the outcome is', () => {
    for (const outcome of ['passed', 'incomplete', 'failed', 'error', 'interrupted'] as const)
      assert.match(
        reportText(resultOf({ ...verdict, outcome }, [], files)),
        /^Warning: exited: .*\n {2}last fault: SIGKILL/m,
      );
  });

  it('have the exit code of their outcome, and the fault, hint and replay command of a failure', async () => {
    const missing = { ...failure, findings: [{ kind: 'missing', subject: 'a', text: 'a is missing' }] } as const;
    const { text, data } = await writeReports({ ...verdict, failures: [missing] }, directory);
    assert.match(text, /^Fault: {3}kill: SIGKILL .*\nFinding: missing: .*\nHint: .*\nReplay: .*\nAccept: /);
    assert.match(text, /^Unconfirmed: run 1\. No second run.*unconfirmed\.json$/ms);
    assert.match(JSON.stringify(data), /"hint":"A program can stop.*?"replay":"keelson chaos replay /);
    for (const [outcome, requiresComplete, code] of [
      ['passed', true, 0],
      ['incomplete', false, 0],
      ['incomplete', true, 2],
      ['failed', false, 1],
      ['error', false, 2],
      ['interrupted', false, 130],
    ] as const)
      assert.equal((await writeReports({ ...verdict, outcome, requiresComplete }, directory)).exitCode, code);
  });

  it('count the failed runs that have no failure of their own', () => {
    const textOf = (numbers: readonly number[]): string =>
      reportText(resultOf({ ...verdict, runs: numbers.map((number) => ({ ...runs[0], number })) }, [], files));
    assert.doesNotMatch(textOf([failure.run]), /Also failed/);
    assert.match(textOf([failure.run, 98, 99]), /^Also failed: 2 runs with the findings above/m);
  });

  it('show the message of a Go panic instead of the end of its stack', () => {
    const output = ['starting', 'panic: nil map', ...Array.from({ length: 100 }, (_, i) => `frame ${i}`)];
    assert.match(htmlOf({ ...verdict, output }, []), /<pre>panic: nil map\nframe 0\n/);
  });

  it('are valid XML with a failed test case', () => {
    const xml = reportJunit(resultOf(verdict, [MARKUP], files));
    assert.ok(!xml.includes('<script') && !xml.includes('\u0007'));
    assert.match(xml, /tests="3" failures="1" errors="0" skipped="0"/);
    assert.match(
      xml,
      /name="run 1: SIGKILL right after the program's create of secrets in step 2 \(&lt;script&gt;\)" time="0.001"><failure /,
    );
  });
});
