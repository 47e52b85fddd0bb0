import { openBundle } from '../server/process/bundle.ts';
import { noteStarted } from '../server/process/started.ts';
import type { Cluster, ClusterOptions } from './keelson.d.ts';
import { realTime } from './real-time.ts';

type Program = typeof import('./start-cluster.ts');

let program: Promise<Program> | undefined;

/** The entry point of `import … from 'keelson'`, documented in keelson.d.ts. */
export async function startCluster(options?: ClusterOptions): Promise<Cluster> {
  program ??= load();
  const cluster = await (await program).startCluster(options);
  noteStarted();
  return cluster;
}

async function load(): Promise<Program> {
  return openBundle<Program>('embed-program', { surroundings: realTime() }) ?? (await import('./start-cluster.ts'));
}
