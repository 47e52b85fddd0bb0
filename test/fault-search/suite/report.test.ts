import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { SEARCH_ENDED, startDeadlines, TIMED_OUT } from '../../../fault-search/session.ts';
import { annotation } from '../../../fault-search/suite/annotation.ts';
import type { Fault } from '../../../fault-search/suite/fault.ts';
import type { Finding } from '../../../fault-search/suite/finding.ts';
import { timeLimitsOf } from '../../../fault-search/suite/limits.ts';
import { Reporter } from '../../../fault-search/suite/report.ts';

const WRITE = { test: 'a', sender: 'controller', verb: 'update', resource: 'pods', nth: 1 } as const;
const FAULT: Fault = { ...WRITE, kind: 'error', site: '/repo/op/write.go:3', caller: '/repo/op/a,b.go:7' };
const findingOf = (name: string, cause: Finding['cause'], faults: readonly Fault[]): Finding => {
  const test = { name, goTest: 'T', group: name };
  return { suite: 'op', test, scope: [test], faults, cause, message: ['100% <wrong>\u0000'], log: [] };
};

describe("a suite's report", () => {
  it('prints and annotates each finding once, and writes JUnit', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'keelson-report-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const printed: string[] = [];
    const annotations: string[] = [];
    const report = new Reporter({
      folder,
      prefix: 'test',
      replayCommand: (file) => `replay ${file}`,
      print: (text) => printed.push(text),
      annotate: (finding, text) => annotations.push(annotation(finding, text, '/repo')),
    });
    const confirmed = findingOf('a: b\n::error::c', 'fault', [FAULT]);
    report.announce(confirmed);
    assert.match(printed.join(), /write\.go:3, called from \/repo\/op\/a,b\.go:7\).*test-1\.json/s);
    assert.match(readFileSync(join(folder, 'test-1.json'), 'utf8'), /keelson-chaos-test\/1/);
    const evidence = {
      findings: [findingOf('flaky', 'flaky', []), confirmed],
      problems: [],
      notes: [],
      faults: { tried: 3, untried: 0, absent: 0 },
      states: [
        [FAULT, 'tried'],
        [{ ...FAULT, site: '' }, 'absent'],
      ] as const,
      tests: { hit: 2, all: 3 },
      survivors: [{ suite: 'op', test: 'sound', faults: 2 }],
    };
    const { text, data } = await report.finish(evidence, { outcome: 'failed', requiresComplete: false, durationMs: 1 });
    const { failures, unconfirmed, coverage } = JSON.parse(JSON.stringify(data));
    assert.deepEqual([failures[0].findings[0].kind, unconfirmed[0].findings[0].kind], ['test-failed', 'flaky']);
    const untried = [{ fault: "error at the controller's update #1 of pods in a", reason: 'did not occur' }];
    assert.deepEqual(coverage, [{ group: 'write', tried: 1, untried }]);
    assert.deepEqual(text.match(/^Test: .*/gm), ['Test:    flaky (op)']);
    assert.deepEqual(
      annotations.map((line) => /^::.*?::(?=Test)/.exec(line)?.[0]),
      [
        '::error file=op/a%2Cb.go,line=7,title=keelson chaos test%3A a%3A b%0A%3A%3Aerror%3A%3Ac::',
        '::warning title=keelson chaos test%3A flaky::',
      ],
    );
    for (const line of annotations) assert.match(line, /^[^\n]*100%25 <wrong>[^\n]*$/);
    const junit = readFileSync(join(folder, 'junit.xml'), 'utf8');
    assert.match(junit, /<testsuites tests="4" failures="1" errors="0" skipped="1"/);
    assert.doesNotMatch(junit, /<wrong>|\0/);
  });
});

describe('the deadlines', () => {
  const minute = 60_000;
  const cases: [Parameters<typeof timeLimitsOf>[0], number, number][] = [
    [{}, 30, 40],
    [{ searchMs: 5 * minute }, 5, 15],
    [{ timeoutMs: 120 * minute }, 120, 120],
    [{ searchMs: 5 * minute, timeoutMs: 7 * minute }, 5, 7],
    [{ searchMs: 9 * minute, timeoutMs: 7 * minute }, 7, 7],
  ];
  for (const [given, searchEnd, sessionEnd] of cases)
    it(`of ${JSON.stringify(given)} are after ${searchEnd} and ${sessionEnd} minutes`, (t) => {
      t.mock.timers.enable({ apis: ['setTimeout'] });
      const { search, session, close } = startDeadlines(timeLimitsOf(given));
      t.after(close);
      for (let now = 1; now <= sessionEnd; now++) {
        t.mock.timers.tick(minute);
        assert.deepEqual([search.aborted, session.aborted], [now >= searchEnd, now >= sessionEnd]);
      }
      assert.deepEqual([search.reason, session.reason], [searchEnd < sessionEnd ? SEARCH_ENDED : TIMED_OUT, TIMED_OUT]);
    });
});
