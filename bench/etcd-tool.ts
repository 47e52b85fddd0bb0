import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { start } from '../test/kit/process.ts';
import type { LoadResult, Size } from './load.ts';
import { TICKS_PER_SECOND } from './usage.ts';

/** Names etcd's own load program, `tools/benchmark` in etcd's source. */
export const TOOL_VARIABLE = 'KEELSON_TEST_ETCD_BENCHMARK';

/** A run with more time than this has failed. */
const TIMEOUT_MS = 120_000;

/**
 * Runs one command of etcd's `benchmark` for `operations` operations and reads its report. The program is given a
 * number of operations, not a time. Its bytes are not known, and its CPU is that of the whole process.
 */
export async function runEtcdTool(
  urls: readonly string[],
  command: readonly string[],
  { connections, clients, operations }: Size & { readonly operations: number },
): Promise<LoadResult> {
  const program = process.env[TOOL_VARIABLE] ?? '';
  const cpuBefore = endedChildrenCpuSeconds();
  const endpoints = urls.map((url) => new URL(url).host).join(',');
  const tool = start(program, [
    ...[...command, `--total=${operations}`, '--precise'],
    ...[`--endpoints=${endpoints}`, `--conns=${connections}`, `--clients=${clients}`],
  ]);
  const timer = setTimeout(() => void tool.stop('SIGKILL'), TIMEOUT_MS);
  try {
    // The output is complete once the pipes have closed.
    const [code] = (await once(tool.child, 'close')) as [number | null];
    if (code !== 0) throw new Error(`${program} ${command.join(' ')} failed: ${tool.errors().slice(-500)}`);
  } finally {
    clearTimeout(timer);
  }
  return { ...reportIn(tool.output()), generatorCpuSeconds: endedChildrenCpuSeconds() - cpuBefore };
}

/** Parses the figures from the report of etcd's `benchmark`. */
export function reportIn(output: string): Omit<LoadResult, 'generatorCpuSeconds'> {
  const numberAt = (pattern: RegExp): number => Number(pattern.exec(output)?.[1] ?? Number.NaN);
  const seconds = numberAt(/^ {2}Total:\s+(\S+) secs/m);
  const perSecond = numberAt(/^ {2}Requests\/sec:\s+(\S+)$/m);
  if (Number.isNaN(seconds) || Number.isNaN(perSecond))
    throw new Error(`no report of etcd's benchmark: ${output.slice(-500)}`);
  const errors = [...output.matchAll(/^ {2}\[(\d+)\]\t/gm)].reduce((sum, [, count]) => sum + Number(count), 0);
  return {
    operations: Math.round(perSecond * seconds),
    errors,
    perSecond,
    p50Ms: 1000 * numberAt(/^ {2}50% in (\S+) secs/m),
    p99Ms: 1000 * numberAt(/^ {2}99% in (\S+) secs/m),
    seconds,
  };
}

/** Returns cPU of the processes that this one has started and that have ended. Source: proc(5), cutime and cstime. */
function endedChildrenCpuSeconds(): number {
  try {
    const fields = readFileSync('/proc/self/stat', 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ');
    return (Number(fields[13]) + Number(fields[14])) / TICKS_PER_SECOND;
  } catch {
    return 0;
  }
}
