import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { benchBackup } from './backup/main.ts';
import { benchBaseline } from './baseline/main.ts';
import { benchCluster } from './cluster/main.ts';
import { benchEnvelope } from './envelope/main.ts';
import { TOOL_VARIABLE } from './etcd-tool.ts';
import { benchFailover } from './failover/main.ts';
import { GROWTH_PARTS, measureGrowth } from './growth/growth.ts';
import { benchKube } from './kube/main.ts';
import { checkGenerator } from './limits/generator.ts';
import { measureLoads } from './loads.ts';
import { help, type Options, optionsOf, UsageError } from './options.ts';
import { explanations } from './report/explain.ts';
import { machineText, stampOf, thisMachine } from './report/machine.ts';
import { generatorText, growthTable } from './report/page.ts';
import { jsonOf, type Results } from './report/results.ts';
import { save } from './report/save.ts';
import { table } from './report.ts';
import { benchRequestCost } from './request-cost/main.ts';
import { sidesAgainst, withSides } from './servers.ts';
import { WORKLOADS, type Workload } from './workloads.ts';

const NAMES = {
  loads: WORKLOADS.map(({ name }) => name),
  growth: GROWTH_PARTS,
};
const MEMBERS = 3;
const GENERATOR_SECONDS = 2;

const log = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

/**
 * Runs the chosen measurements. `keep` gets each result as soon as it is available, so that an interrupted run keeps
 * them.
 */
async function measure(options: Options, keep: (found: Partial<Results>) => void): Promise<void> {
  const { names, against } = options;
  const stamp = stampOf(process.argv.slice(2));
  const workloads = withoutTool(WORKLOADS.filter(({ name }) => names.includes(name)));
  if (workloads.length > 0) {
    const generator = await checkGenerator(GENERATOR_SECONDS);
    log(generatorText(generator));
    keep({ generator });
    const onComparison = (load: Results['loads'][number]) => keep({ loads: [load] });
    await measureLoads(workloads, MEMBERS, { ...options, log, onComparison: (c) => onComparison({ ...c, ...stamp }) });
  }
  const parts = GROWTH_PARTS.filter((name) => names.includes(name));
  if (parts.length === 0) return;
  await measureGrowth((use) => withSides({ sides: sidesAgainst(against), members: 1 }, use), {
    ...{ ...options, parts, log },
    onRows: (rows) => keep({ growth: rows.map((row) => ({ ...row, ...stamp })) }),
  });
}

/** Drops the loads that need etcd's benchmark tool if it is missing. Throws UsageError if no other load was chosen. */
function withoutTool(chosen: readonly Workload[]): readonly Workload[] {
  if (process.env[TOOL_VARIABLE] !== undefined) return chosen;
  const left = chosen.filter(({ needsTool }) => needsTool !== true);
  const missing = `${TOOL_VARIABLE} names no program: it is to be etcd's benchmark (tools/benchmark in etcd's source)`;
  if (left.length === 0 && chosen.length > 0) throw new UsageError(missing);
  if (left.length < chosen.length) log(`without the loads of etcd's own program: ${missing}`);
  return left;
}

async function main(args: readonly string[]): Promise<void> {
  const options = optionsOf(args, NAMES);
  if (options === undefined) {
    process.stdout.write(help(NAMES));
    return;
  }
  let results: Results = { machine: thisMachine(), generator: [], loads: [], growth: [] };
  await measure(options, ({ generator = [], loads = [], growth = [] }) => {
    results = {
      machine: results.machine,
      generator: [...results.generator, ...generator],
      loads: [...results.loads, ...loads],
      growth: [...results.growth, ...growth],
    };
    if (options.saveFolder !== undefined) save(options.saveFolder, results);
  });
  process.stdout.write(reportOf(results));
  if (options.jsonFile === undefined) return;
  mkdirSync(dirname(options.jsonFile), { recursive: true });
  writeFileSync(options.jsonFile, jsonOf(results));
}

function reportOf({ machine, generator, loads, growth }: Results): string {
  const { date, commit, command } = stampOf(process.argv.slice(2));
  const parts = [`${machineText(machine)}\n${date}, commit ${commit}: ${command}`];
  if (loads.length > 0)
    parts.push(table(loads), generatorText(generator), explanations(loads, { members: MEMBERS, cores: machine.cores }));
  if (growth.length > 0) parts.push(growthTable(growth));
  return `${parts.join('\n\n')}\n`;
}

const arguments_ = process.argv.slice(2);
try {
  // The API servers and whole clusters have command lines of their own.
  if (arguments_[0]?.startsWith('kube')) process.exitCode = await benchKube(arguments_);
  else if (arguments_[0] === 'backup') process.exitCode = await benchBackup(arguments_);
  else if (arguments_[0] === 'baseline') process.exitCode = await benchBaseline(arguments_);
  else if (arguments_[0] === 'cluster') process.exitCode = await benchCluster(arguments_);
  else if (arguments_[0] === 'envelope') process.exitCode = await benchEnvelope(arguments_);
  else if (arguments_[0] === 'failover') process.exitCode = await benchFailover(arguments_);
  else if (arguments_[0] === 'request-cost') process.exitCode = await benchRequestCost(arguments_);
  else await main(arguments_);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`keelson bench: ${error.message}\n`);
  process.exitCode = 2;
}
