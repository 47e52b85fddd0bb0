import { openBundle } from '../server/process/bundle.ts';
import type { Cluster, ClusterOptions } from './keelson.d.ts';
import { realTime } from './real-time.ts';

type Program = typeof import('./start-cluster.ts');

let program: Promise<Program> | undefined;
let started = (): void => {};
const firstStart = new Promise<void>((resolve) => {
  started = resolve;
});

/** The entry point of `import … from 'keelson'`, documented in keelson.d.ts. */
export async function startCluster(options?: ClusterOptions): Promise<Cluster> {
  program ??= load();
  const cluster = await (await program).startCluster(options);
  started();
  return cluster;
}

async function load(): Promise<Program> {
  const options = { started: firstStart, surroundings: realTime() };
  return openBundle<Program>('embed-program', undefined, options) ?? (await import('./start-cluster.ts'));
}
