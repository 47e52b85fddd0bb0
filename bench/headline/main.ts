import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { start } from '../../test/kit/process.ts';
import { anyText, isGiven, parseFlags, positive, UsageError } from '../flags.ts';
import { machineText, stampOf, thisMachine } from '../report/machine.ts';
import { jsonOf } from '../report/results.ts';
import { readSaved, writeSaved } from '../report/save.ts';
import { choosePanels, drawChart } from './chart.ts';
import { runPart } from './isolate.ts';
import { formatPage, formatRow, separateRunsOf } from './page.ts';
import { checkPublishable, findPeers, PEERS, usePeersIn, type Versions, versionOf } from './peers.ts';
import { updateReadme } from './readme.ts';
import { type Headline, joinSamples, type Sample, type SectionResult } from './results.ts';
import { type Measurement, SECOND_NODE, SECTIONS } from './sections.ts';

const PUBLISHED = 'docs/benchmarks';

/** The text of `--help`. */
export const HEADLINE_HELP = `keelson bench headline: the published results, in about an hour. Needs root on Linux.

  npm run bench -- headline [SECTION...] [FLAGS]

  --peers FOLDER      folder with etcd, etcdctl, etcdutl and Kubernetes' three servers (default: those of the tests)
  --second-node PATH  also run Keelson's side of the section ordinary on this Node, for a comparison in one sentence
  --save FOLDER       folder for results.md and results.json, or none (${PUBLISHED}; with --scale: none)
  --scale F           multiply sizes, durations and rounds by F; 0.02 tests the benchmark itself (1)
  --render            measure nothing, and write results.md again from results.json

Only a run beside etcd ${PEERS.etcd} and Kubernetes ${PEERS.kubernetes}, or newer releases, is saved in ${PUBLISHED}.
The results are saved after each section. Those in ${PUBLISHED} also update the figures in README.md.
Named sections replace their saved results, which must be of the same commit and machine.
The exit code is 1 if a section failed.

Sections: ${Object.keys(SECTIONS).join(', ')}
`;

const FLAGS = { peers: anyText, 'second-node': anyText, save: anyText, scale: positive(1), render: isGiven };
const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Measures the headline rows and returns the exit code. `args` starts at `headline`. Errors: UsageError. */
export async function benchHeadline(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseFlags(args.slice(1), FLAGS, Object.keys(SECTIONS));
  const { scale, save: folder = scale === 1 ? PUBLISHED : 'none', 'second-node': secondNode } = values;
  const saved = values.render || positionals.length > 0 ? readSaved<Headline>(folder, 'results') : undefined;
  if (values.render) {
    if (saved?.sections === undefined) throw new UsageError(`${folder} has no results.json of this command`);
    save(folder, saved);
    return 0;
  }
  if (process.platform !== 'linux' || process.getuid?.() !== 0) throw new UsageError('headline needs root on Linux');
  if (values.peers !== undefined) usePeersIn(values.peers);
  const peers = await findPeers();
  if (folder === PUBLISHED) checkPublishable(peers);
  let results = beginResults(args, { scale, peers }, saved);
  const version = secondNode === undefined ? '' : await versionOf(start(secondNode, ['--version']));
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interruption.abort());
  const options = { scale, node: process.execPath, signal: interruption.signal };
  for (const [name, section] of Object.entries(SECTIONS)) {
    if (interruption.signal.aborted || (positionals.length > 0 && !positionals.includes(name))) continue;
    const measured = await measureSection(name, section, options);
    results = { ...results, sections: { ...results.sections, [name]: measured } };
    save(folder, results);
    if (name !== 'ordinary' || secondNode === undefined) continue;
    const again = await measureSection('second-node', SECOND_NODE, { ...options, node: secondNode });
    results = { ...results, secondNode: { ...again, version } };
    save(folder, results);
  }
  print(`\n${formatPage(results).join('\n\n')}`);
  const hasFailed = [...Object.values(results.sections), results.secondNode].some((each) => each?.failures.length);
  return interruption.signal.aborted || hasFailed ? 1 : 0;
}

function save(folder: string, measured: Headline): void {
  if (folder === 'none') return;
  // The pages have the rounded figures of the JSON, so that --render reproduces them.
  const results: Headline = JSON.parse(jsonOf(measured));
  const path = `${folder}/results.md`;
  const kept = existsSync(path) ? separateRunsOf(readFileSync(path, 'utf8')) : [];
  writeSaved(folder, 'results', { results, page: [...formatPage(results), ...kept] });
  writeFileSync(`${folder}/results.svg`, drawChart(choosePanels(results)));
  if (folder === PUBLISHED) writeFileSync('README.md', updateReadme(readFileSync('README.md', 'utf8'), results));
}

/** Describes this run, and keeps the sections of `saved`. Errors: UsageError if they are not comparable. */
function beginResults(
  args: readonly string[],
  { scale, peers: { etcd, kubernetes } }: { readonly scale: number; readonly peers: Versions },
  saved: Headline | undefined,
): Headline {
  const { date, commit, command } = stampOf(args);
  const setting = {
    commit,
    scale,
    machine: machineText(thisMachine()),
    versions: `etcd ${etcd}, Kubernetes ${kubernetes}`,
  };
  for (const key of ['commit', 'scale', 'machine', 'versions'] as const)
    if (saved !== undefined && saved[key] !== setting[key])
      throw new UsageError(`the saved results differ in their ${key}: measure all sections, or use --save none`);
  const { commands = [], sections = {}, secondNode } = saved ?? {};
  return { date, ...setting, commands: [...commands, command], sections, secondNode };
}

async function measureSection(
  name: string,
  section: Measurement,
  { scale, ...options }: { readonly scale: number; readonly node: string; readonly signal: AbortSignal },
): Promise<SectionResult> {
  const startMs = performance.now();
  const samples = new Map<string, Sample>();
  const failures: string[] = [];
  const onSample = (sample: Sample): void => {
    const joined = joinSamples(samples.get(sample.name), sample);
    samples.set(sample.name, joined);
    print(`  ${formatRow(joined).join(' | ')}`);
  };
  const rounds = Array.from({ length: Math.ceil((section.rounds ?? 1) * scale) }, () => Object.keys(section.parts));
  for (const part of rounds.flat()) {
    print(`${Math.round(process.uptime())} s: ${name}, ${part}`);
    for (const reason of await runPart([name, part, String(scale)], { ...section, ...options, onSample })) {
      print(`  FAILED: ${reason}`);
      failures.push(`${part}: ${reason}`);
    }
  }
  return { samples: [...samples.values()], failures, seconds: (performance.now() - startMs) / 1000 };
}
