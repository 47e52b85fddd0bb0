import { client } from '../../test/kit/cluster.ts';
import { spawnKubeProgram } from '../../test/kit/kubernetes.ts';
import { start } from '../../test/kit/process.ts';
import { installClients } from '../clients.ts';
import { anyText, isGiven, parseFlags, positive, UsageError } from '../flags.ts';
import { machineText, stampOf, thisMachine } from '../report/machine.ts';
import { jsonOf } from '../report/results.ts';
import { readSaved, writeSaved } from '../report/save.ts';
import { runPart } from './isolate.ts';
import { formatPage, formatRow } from './page.ts';
import type { Headline, Sample, SectionResult } from './results.ts';
import { SECTIONS, type Section } from './sections.ts';

const PUBLISHED = 'docs/benchmarks';

/** The text of `--help`. */
export const HEADLINE_HELP = `keelson bench headline: the published results, in about half an hour. Needs root on Linux.

  npm run bench -- headline [SECTION...] [FLAGS]

  --save FOLDER  folder for results.md and results.json, or none (${PUBLISHED}; with --scale: none)
  --scale F      multiply sizes, durations and rounds by F; 0.02 tests the benchmark itself (1)
  --render       measure nothing, and write results.md again from results.json

Named sections replace their saved results, which must be of the same commit and machine.
The exit code is 1 if a section failed.

Sections: ${Object.keys(SECTIONS).join(', ')}
`;

const FLAGS = { save: anyText, scale: positive(1), render: isGiven };
const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Measures the headline rows and returns the exit code. `args` starts at `headline`. Errors: UsageError. */
export async function benchHeadline(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseFlags(args.slice(1), FLAGS, Object.keys(SECTIONS));
  const { scale, save: folder = scale === 1 ? PUBLISHED : 'none' } = values;
  // The page has the rounded figures of the JSON, so that --render reproduces it.
  const save = (results: Headline): void => {
    if (folder !== 'none') writeSaved(folder, 'results', { results, page: formatPage(JSON.parse(jsonOf(results))) });
  };
  const saved = values.render || positionals.length > 0 ? readSaved<Headline>(folder, 'results') : undefined;
  if (values.render) {
    if (saved?.sections === undefined) throw new UsageError(`${folder} has no results.json of this command`);
    save(saved);
    return 0;
  }
  if (process.platform !== 'linux' || process.getuid?.() !== 0) throw new UsageError('headline needs root on Linux');
  let results = await beginResults(args, scale, saved);
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interruption.abort());
  for (const [name, section] of Object.entries(SECTIONS)) {
    if (interruption.signal.aborted || (positionals.length > 0 && !positionals.includes(name))) continue;
    const measured = await measureSection(name, section, { scale, signal: interruption.signal });
    results = { ...results, sections: { ...results.sections, [name]: measured } };
    save(results);
  }
  print(`\n${formatPage(results).join('\n\n')}`);
  return interruption.signal.aborted || Object.values(results.sections).some(({ failures }) => failures.length > 0)
    ? 1
    : 0;
}

/** Describes this run, and keeps the sections of `saved`. Errors: UsageError if they are not comparable. */
async function beginResults(args: readonly string[], scale: number, saved: Headline | undefined): Promise<Headline> {
  installClients();
  const programs = [start(client('ETCD'), ['--version']), spawnKubeProgram('kube-apiserver', ['--version'])];
  await Promise.all(programs.map(({ exited }) => exited));
  const [etcd, kubernetes] = programs.map(({ output }) => /\d+\.\d+\.\d+/.exec(output())?.[0]);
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
  return { date, ...setting, commands: [...(saved?.commands ?? []), command], sections: saved?.sections ?? {} };
}

async function measureSection(
  name: string,
  section: Section,
  { scale, signal }: { readonly scale: number; readonly signal: AbortSignal },
): Promise<SectionResult> {
  const startMs = performance.now();
  const samples = new Map<string, Sample>();
  const failures: string[] = [];
  const onSample = (sample: Sample): void => {
    const joined = { ...samples.get(sample.name), ...sample };
    samples.set(sample.name, joined);
    print(`  ${formatRow(joined).join(' | ')}`);
  };
  for (const part of Object.keys(section.parts)) {
    print(`${Math.round(process.uptime())} s: ${name}, ${part}`);
    for (const reason of await runPart([name, part, String(scale)], { ...section, signal, onSample })) {
      print(`  FAILED: ${reason}`);
      failures.push(`${part}: ${reason}`);
    }
  }
  return { samples: [...samples.values()], failures, seconds: (performance.now() - startMs) / 1000 };
}
