import type { Command } from 'commander';
import { leafCommand } from './leaf.ts';

/** `keelson test-cluster`: the cluster of `startCluster` for a test in another language. */
export function testClusterCommand(): Command {
  return leafCommand('test-cluster')
    .summary('run a cluster for a test in Go, Python or another language')
    .description(
      'Serves the control interface of one test cluster, and prints its address and token as a line of JSON.\nIt exits on any input, at the end of its input, or with its parent. The Go module and the pytest plugin start it.',
    )
    .allowExcessArguments(false)
    .action(async () => (await import('../run/test-cluster.ts')).runTestCluster());
}
