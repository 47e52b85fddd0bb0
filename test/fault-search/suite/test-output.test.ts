import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { argumentsFor } from '../../../fault-search/suite/arguments.ts';
import { TestOutput } from '../../../fault-search/suite/test-output.ts';

/** `|` separates lines, and `^` stands for the marker. */
function read(text: string): TestOutput {
  const output = new TestOutput();
  for (const line of text.split('|')) output.read(line.replace('^', '\x16'));
  return output;
}

describe("a test binary's output", () => {
  const cases: Record<string, [string, string]> = {
    subtests: [
      '^=== RUN   T|^=== RUN   T/a/b|    x.go:1: no|^--- FAIL: T/a/b (0s)|^=== RUN   T/c|^--- PASS: T/c (0s)|^--- FAIL: T (0s)',
      'T/a/b: x.go:1: no, T/c',
    ],
    'a skipped test, and text without a marker': ['^=== RUN   T|--- FAIL: T (0s)|^--- SKIP: T (0s)', ''],
    'specs with one text': [
      '^=== RUN   T|^=== SPEC ["a","a"]|^=== END passed|•^=== SPEC ["a","a"]|^=== WHY no|^=== END timedout|^--- FAIL: T (0s)',
      'a, a #2: no',
    ],
    'a failed BeforeSuite': ['^=== RUN   T|^--- FAIL: T (0s)', 'T: '],
    'a panic': ['^=== RUN   T|^=== SPEC ["a","a"]|panic: nil map', 'a: panic: nil map'],
    'a long message': [`^=== RUN   T|    no${'|        x'.repeat(20)}|^--- FAIL: T`, `T: no${',    x'.repeat(5)}`],
    'an exit': ['^=== RUN   T', 'T: exited'],
    'a line that was cut': ['^=== RUN   T|^=== SPEC ["a|^=== END passed|^--- PASS: T (0s)', ''],
  };
  for (const [title, [text, expected]] of Object.entries(cases))
    it(`has the results of ${title}`, () => {
      const output = read(text);
      output.exit('exited');
      const results = output.results.map(
        ({ test, hasPassed, message }) => test.name + (hasPassed ? '' : `: ${message}`),
      );
      assert.equal(results.join(', '), expected);
    });

  it('names the running one of parallel tests', () => {
    const paused = '^=== RUN   A|^=== PAUSE A|^=== RUN   B|^=== PAUSE B';
    assert.equal(read(paused).running?.test.name, undefined);
    assert.equal(read(`${paused}|^=== CONT  A|^=== CONT  B|^--- PASS: A (0s)`).running?.test.name, 'B');
  });
});

describe("a test binary's arguments", () => {
  it("narrow the user's selection, and write none of the command's reports", () => {
    const given = '-test.coverprofile=c --ginkgo.parallel.total=2 -ginkgo.focus x -test.run=T.*/sub -own 1'.split(' ');
    const tests = [{ name: 'a (b)', spec: 'a (b)', goTest: 'TestA', group: '' }];
    const args = argumentsFor(given, { hasGinkgo: true, tests });
    assert.deepEqual(args.slice(0, 3), ['-own', '1', '-test.v=test2json']);
    assert.deepEqual(
      args.filter((arg) => /run|focus|parallel/.test(arg)),
      ['-test.run=^(TestA)$/sub', '-ginkgo.focus= a +\\(b\\) *$'],
    );
  });
});
