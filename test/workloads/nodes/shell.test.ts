import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../base/prng.ts';
import { type Outcome, outcomeOf } from '../../../workloads/nodes/shell/outcome.ts';

const FOREVER = Number.POSITIVE_INFINITY;
const variables = new Map([
  ['INDEX', '3'],
  ['PAIR', 'a  b'],
]);
const run = (script: string): Outcome => outcomeOf(['/bin/sh', '-c', script], { variables });

test('run time and exit code follow from a script', () => {
  for (const [script, seconds, exitCode, isExact] of [
    ['sleep 1000000', 1_000_000, 0, true],
    ['/bin/sleep 1m 0.5; exit 3; sleep 9', 60.5, 3, true],
    ['echo "a; exit 1" >&2 # exit 2\nsleep 2', 2, 0, true],
    ['false && sleep 5 || exit 7', 0, 7, true],
    ['true ||\n exit 1', 0, 0, true],
    ['set -eu; false; sleep 5', 0, 1, true],
    ['set -e; ! true; false || true; if false; then :; fi; sleep 5', 5, 0, true],
    ['exec sleep 4; exit 1', 4, 0, true],
    ['exec >/dev/null 2>&1; exit 1', 0, 1, true],
    ['(exit 4); exit $?', 0, 4, true],
    [`sleep \${INDEX}; exit $((INDEX * 2 + (7 - $INDEX) / 3))`, 3, 7, true],
    [
      'if [ $(expr $INDEX % 2) -eq 0 ]\nthen exit 1\nelif [[ "$PAIR" != "" ]]; then exit 2; else exit 3; fi',
      0,
      2,
      true,
    ],
    ['i=0; while [ $i -lt 3 ]; do sleep 2; i=$((i+1)); done', 6, 0, true],
    ['for i in $(seq 1 9); do [ $i = 4 ] && break; sleep $i; done; exit $i', 6, 4, true],
    ['export A=1 B=2; until true; do exit 9; done; { sleep $A; sleep $B; }', 3, 0, true],
    ['stop() { exit 1; }; trap stop TERM; sleep 9 & sleep 2; wait', 9, 0, true],
    ['echo up; while true; do date | cut -c1; sleep 1; done', FOREVER, 0, true],
    ['tail -f /dev/null; exit 1', FOREVER, 0, true],
    ['migrate && sleep 30', 30, 0, false],
    ['test -f x || exit 1', 0, 0, false],
    ['sleep $UNKNOWN', 0, 0, false],
    ['exit $((RANDOM % 2))', 0, 0, false],
    ['exit $((1 / 0))', 0, 0, false],
    // A guess never decides a branch.
    ['if grep -q x y; then exit 1; fi', 0, 0, false],
    ['[ -z "$UNKNOWN" ] && exit 1; sleep 5', 0, 0, false],
    ['! check || { echo no; exit 1; }', 0, 0, false],
    ['check; if [ $? -eq 0 ]; then exit 1; fi', 0, 0, false],
    ['while true; do check && break; done', 0, 0, false],
    ['case $INDEX in 3) exit 1;; esac', 0, 0, false],
    ['echo "open; exit 1', 0, 0, false],
    // Bounds.
    ['while [ 1 = 1 ]; do :; done; exit 1', 0, 0, false],
    ['a=a; for i in $(seq 99); do a=$a$a; done; exit 1', 0, 0, false],
    [`${'('.repeat(999)}false${')'.repeat(999)}`, 0, 0, false],
  ] as const) {
    const { output: _, ...outcome } = run(script);
    assert.deepEqual(outcome, { runMs: seconds * 1000, exitCode, isExact }, script);
  }
});

test('the output is known only if all of it is', () => {
  for (const [script, expected] of [
    [`echo $PAIR "$PAIR" '$PAIR' \\$; sleep 2; echo "n=$(expr 1 + 1)"`, 'a b a  b $PAIR $\nn=2\n'],
    ['echo hidden > /tmp/x; echo up; while :; do sleep 1; done', 'up\n'],
    ['while :; do echo tick; sleep 1; done', undefined],
    ['echo $UNKNOWN', undefined],
    ['echo *', undefined],
    ['echo a; date', undefined],
  ] as const)
    assert.equal(run(script).output, expected, script);
});

test('any sequence of tokens has an outcome', () => {
  const tokens =
    'if then else fi while do done for in ! { } ( ) $( $(( )) ; & && || | > < << " \' ` $ \\ \n # true a= $a'
      .split(' ')
      .concat('sleep 1', 'exit 1', 'break', 'f()');
  const random = new Prng(1);
  for (let i = 0; i < 3000; i++) {
    const script = Array.from({ length: random.between(1, 9) }, () => random.pick(tokens)).join(i % 2 ? ' ' : '');
    const { runMs, exitCode } = run(script);
    assert.ok(runMs >= 0 && (exitCode === 0 || exitCode === 1), script);
  }
});
