import type { Cluster, ClusterOptions } from './keelson.d.ts';

/** Runs the command line. Its bundle also contains the package's exports; each loads its modules on first use. */
export async function main(args: readonly string[]): Promise<number> {
  const program = await import('../cli/program.ts');
  return program.main(args);
}

/** See keelson.d.ts. */
export async function startCluster(options?: ClusterOptions): Promise<Cluster> {
  const { startCluster: start } = await import('./start-cluster.ts');
  return start(options);
}
