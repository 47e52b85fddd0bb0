import { readProc } from '../../test/kit/process.ts';
import { machineCpuSeconds, ownUsageOf, withDescendants } from '../usage.ts';

/** What one operation took. */
export interface Cost {
  readonly seconds: number;
  /** Of the measured program and its children. */
  readonly cpuSeconds: number;
  readonly peakBytes: number;
  /** Of kube-apiserver, etcd and MinIO. */
  readonly serverCpuSeconds: number;
  /** The cores that all other processes used on average, apart from the benchmark itself. */
  readonly otherCores: number;
}

const SAMPLE_MS = 250;

/**
 * Measures a program during `work`, which names it at its start. Memory is the proportional set size, because Velero
 * runs its own file several times, as plugins.
 */
export async function measureCost(
  servers: readonly number[],
  work: (watch: (pid: number) => void) => Promise<unknown>,
): Promise<Cost> {
  const cpuOf = (pid: number): number => ownUsageOf([pid]).cpuSeconds;
  const totals = (): readonly number[] => [
    performance.now() / 1000,
    ownUsageOf(servers).cpuSeconds,
    machineCpuSeconds() - cpuOf(process.pid),
  ];
  const [before, latest] = [new Map<number, number>(), new Map<number, number>()];
  const roots: number[] = [];
  let peakBytes = 0;
  const sample = (): void => {
    const pids = roots.flatMap(withDescendants);
    for (const pid of pids) latest.set(pid, Math.max(cpuOf(pid), latest.get(pid) ?? 0));
    const sizes = pids.map((pid) => 1024 * Number(/^Pss:\s+(\d+)/m.exec(readProc(pid, 'smaps_rollup'))?.[1] ?? 0));
    peakBytes = Math.max(peakBytes, sumOf(sizes));
  };
  const start = totals();
  const timer = setInterval(sample, SAMPLE_MS);
  await work((root) => {
    roots.push(root);
    for (const pid of withDescendants(root)) before.set(pid, cpuOf(pid));
  }).finally(() => clearInterval(timer));
  sample();
  const [seconds = 0, serverCpuSeconds = 0, allCpuSeconds = 0] = totals().map((now, i) => now - (start[i] ?? 0));
  const cpuSeconds = sumOf(latest.values()) - sumOf(before.values());
  const otherCores = Math.max(0, allCpuSeconds - serverCpuSeconds - cpuSeconds) / seconds;
  return { seconds, cpuSeconds, peakBytes, serverCpuSeconds, otherCores };
}

const sumOf = (values: Iterable<number>): number => [...values].reduce((sum, value) => sum + value, 0);
