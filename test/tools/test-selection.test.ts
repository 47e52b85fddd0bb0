import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';

const { NODE_SPECIFIC, planJobs, SLOW, TIMED } = await import(
  new URL('../../../tools/test/plan.mjs', import.meta.url).href
);
const { parseOptions, selectFiles } = await import(new URL('../../../tools/test/options.mjs', import.meta.url).href);
const { nextJob } = await import(new URL('../../../tools/test/queue.mjs', import.meta.url).href);

const ALL = readdirSync('dist/test', { recursive: true, encoding: 'utf8' })
  .flatMap((path) => /^(.*)\.test\.js$/.exec(path)?.[1] ?? [])
  .sort();
const filesOf = (...args: readonly string[]): string[] =>
  planJobs(selectFiles(parseOptions(args))).flatMap(({ files }: { files: string[] }) => files);

test('npm test and the acceptance run together run every file once, and so does a release run', () => {
  assert.deepEqual([...filesOf(), ...filesOf('--acceptance')].sort(), ALL);
  assert.deepEqual(filesOf('--acceptance', '--release', 'test/').sort(), ALL);
});

test('the lists of the plan name existing files', () => {
  assert.deepEqual(
    [...NODE_SPECIFIC, ...SLOW, ...TIMED].filter((file) => !ALL.includes(file)),
    [],
  );
});

test('the files for the newest Node also run in npm test', () => {
  assert.deepEqual(filesOf('--node-specific').sort(), NODE_SPECIFIC.toSorted());
  const usual = filesOf();
  for (const file of NODE_SPECIFIC) assert.ok(usual.includes(file), file);
});

test('a prefix selects slow files too, and a path selects one file', () => {
  assert.ok(filesOf('cli').includes('cli/up'));
  assert.deepEqual(filesOf('--acceptance', 'test/conformance/chaos.test.ts'), ['conformance/chaos']);
});

/** Parses jobs such as `low:0.5`, which has a priority and a load. `+masters` may follow. */
const jobsOf = (text: string) =>
  [...text.matchAll(/(\w+):([\d.]+)(\+masters)?/g)].map(([name, priority, load, masters]) => ({
    name,
    priority,
    load: Number(load),
    hasMasters: masters !== undefined,
  }));

for (const [what, running, waiting, idleCores, expected] of [
  ['waiting jobs share a core', 'normal:0.3 normal:0.3 high:0.3', 'normal:1', 0, 'normal:1'],
  ['busy jobs do not', 'normal:1 normal:1', 'normal:1', 0, undefined],
  ['the shortest job uses idle time', 'normal:1 normal:1', 'normal:1 normal:0.9', 1, 'normal:0.9'],
  ['the number of jobs has a limit', 'normal:0 normal:0 normal:0 normal:0', 'normal:0', 2, undefined],
  ['a test with machines waits for another', 'machines:1', 'machines:1 normal:1', 1, 'normal:1'],
  ['and counts twice', 'machines:0 normal:0 normal:0', 'normal:0', 2, undefined],
  ['masters and timed tests wait for it', 'machines:1', 'normal:1+masters high:1 normal:2', 0, 'normal:2'],
  ['it starts before them', 'normal:1 normal:1', 'normal:1+masters machines:1', 1, 'machines:1'],
  ['a job larger than the machine runs', '', 'normal:9', 0, 'normal:9'],
  ['a simulation runs beside busy jobs', 'normal:1 normal:1', 'normal:1 low:1', 0, 'low:1'],
  ['a second one waits', 'normal:1 normal:1 low:1', 'normal:1 low:1', 0, undefined],
  ['simulations use all cores at the end', 'low:1', 'low:1', 0, 'low:1'],
  ['an exclusive job waits for all others', 'low:1', 'exclusive:1', 2, undefined],
  ['and then runs', '', 'exclusive:1', 0, 'exclusive:1'],
  ['alone', 'exclusive:0.1', 'normal:0.1 low:1', 2, undefined],
] as const)
  test(`the queue: ${what}`, () => {
    assert.equal(nextJob(jobsOf(waiting), jobsOf(running), { cores: 2, maxJobs: 4, idleCores })?.name, expected);
  });
