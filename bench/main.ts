import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { ANY_CLUSTER_HELP, benchAnyCluster } from './any-cluster/main.ts';
import { BACKUP_HELP, benchBackup } from './backup/main.ts';
import { BASELINE_HELP, benchBaseline } from './baseline/main.ts';
import { BURST_HELP, benchBurst } from './burst/main.ts';
import { benchCluster, CLUSTER_HELP } from './cluster/main.ts';
import { benchCrash, CRASH_HELP } from './crash/main.ts';
import { benchDevices, DEVICES_HELP } from './devices/main.ts';
import { benchEnvelope } from './envelope/main.ts';
import { ENVELOPE_HELP } from './envelope/options.ts';
import { TOOL_VARIABLE } from './etcd-tool.ts';
import { benchFailover, FAILOVER_HELP } from './failover/main.ts';
import { UsageError } from './flags.ts';
import { benchFork, FORK_HELP } from './fork/main.ts';
import { GROWTH_PARTS, measureGrowth } from './growth/growth.ts';
import { growthTable } from './growth/table.ts';
import { benchHeadline, HEADLINE_HELP } from './headline/main.ts';
import { benchIdle, IDLE_HELP } from './installed/idle.ts';
import { benchMasterLoss, MASTER_LOSS_HELP } from './installed/master-loss.ts';
import { benchSecrets, SECRETS_HELP } from './installed/secrets.ts';
import { benchKube, KUBE_HELP } from './kube/main.ts';
import { benchLarge, LARGE_HELP } from './large/main.ts';
import { benchLatency, LATENCY_HELP } from './latency/main.ts';
import { measureLoads } from './loads.ts';
import { help, type Options, optionsOf } from './options.ts';
import { explanations } from './report/explain.ts';
import { machineText, stampOf, thisMachine } from './report/machine.ts';
import { jsonOf, type Results } from './report/results.ts';
import { save } from './report/save.ts';
import { table } from './report.ts';
import { benchRequestCost, REQUEST_COST_HELP } from './request-cost/main.ts';
import { sidesAgainst, withSides } from './servers.ts';
import { WORKLOADS, type Workload } from './workloads.ts';

const NAMES = {
  loads: WORKLOADS.map(({ name }) => name),
  growth: GROWTH_PARTS,
};
const MEMBERS = 3;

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
    const onComparison = (load: Results['loads'][number]) => keep({ loads: [load] });
    await measureLoads(workloads, MEMBERS, { ...options, log, onComparison: (c) => onComparison({ ...c, ...stamp }) });
  }
  const parts = GROWTH_PARTS.filter((name) => names.includes(name));
  if (parts.length === 0) return;
  await measureGrowth((use) => withSides({ sides: sidesAgainst(against), members: 1 }, use), {
    ...options,
    parts,
    log,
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

async function benchStore(args: readonly string[]): Promise<number> {
  const options = optionsOf(args, NAMES);
  let results: Results = { machine: thisMachine(), loads: [], growth: [] };
  await measure(options, ({ loads = [], growth = [] }) => {
    results = {
      machine: results.machine,
      loads: [...results.loads, ...loads],
      growth: [...results.growth, ...growth],
    };
    if (options.saveFolder !== undefined) save(options.saveFolder, results);
  });
  process.stdout.write(reportOf(results));
  if (options.jsonFile === undefined) return 0;
  mkdirSync(dirname(options.jsonFile), { recursive: true });
  writeFileSync(options.jsonFile, jsonOf(results));
  return 0;
}

function reportOf({ machine, loads, growth }: Results): string {
  const { date, commit, command } = stampOf(process.argv.slice(2));
  const parts = [`${machineText(machine)}\n${date}, commit ${commit}: ${command}`];
  if (loads.length > 0) parts.push(table(loads), explanations(loads, { members: MEMBERS, cores: machine.cores }));
  if (growth.length > 0) parts.push(growthTable(growth));
  return `${parts.join('\n\n')}\n`;
}

const COMMANDS = new Map([
  ['any-cluster', { help: ANY_CLUSTER_HELP, run: benchAnyCluster }],
  ['backup', { help: BACKUP_HELP, run: benchBackup }],
  ['baseline', { help: BASELINE_HELP, run: benchBaseline }],
  ['burst', { help: BURST_HELP, run: benchBurst }],
  ['cluster', { help: CLUSTER_HELP, run: benchCluster }],
  ['crash', { help: CRASH_HELP, run: benchCrash }],
  ['devices', { help: DEVICES_HELP, run: benchDevices }],
  ['envelope', { help: ENVELOPE_HELP, run: benchEnvelope }],
  ['failover', { help: FAILOVER_HELP, run: benchFailover }],
  ['fork', { help: FORK_HELP, run: benchFork }],
  ['headline', { help: HEADLINE_HELP, run: benchHeadline }],
  ['idle', { help: IDLE_HELP, run: benchIdle }],
  ['kube', { help: KUBE_HELP, run: benchKube }],
  ['large', { help: LARGE_HELP, run: benchLarge }],
  ['latency', { help: LATENCY_HELP, run: benchLatency }],
  ['master-loss', { help: MASTER_LOSS_HELP, run: benchMasterLoss }],
  ['secrets', { help: SECRETS_HELP, run: benchSecrets }],
  ['request-cost', { help: REQUEST_COST_HELP, run: benchRequestCost }],
]);

const args = process.argv.slice(2);
const command = COMMANDS.get(args[0]?.replace(/^kube-.*/, 'kube') ?? '') ?? { help: help(NAMES), run: benchStore };
try {
  if (args.includes('--help')) process.stdout.write(command.help);
  else process.exitCode = await command.run(args);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`keelson bench: ${error.message}\n`);
  process.exitCode = 2;
}
