import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RUNNER_LIMITS } from './limits.ts';
import type { Settings } from './settings.ts';
import { type Entry, objectsAt, textAt, valueAt } from './state/entry.ts';

/** Calls `work` with settings under which Pods skip the delays of probes and hooks, unless the test has own rules. */
export async function withShortDelays<T>(settings: Settings, work: (settings: Settings) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-'));
  try {
    const path = join(folder, 'simulation.yaml');
    const unready = settings.unready.map((image) => ({ image, ready: false }));
    await writeFile(path, JSON.stringify([...unready, { 'max-delay-seconds': RUNNER_LIMITS.podDelayMs / 1000 }]));
    return await work({ ...settings, apiServerFlags: { 'simulation-file': path, ...settings.apiServerFlags } });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Reports whether an object waits for a timer of the cluster: to become ready or available, or to stop. */
export function isPending({ kind, group, body }: Entry): boolean {
  const status = (field: string) => valueAt(body, 'status', field) ?? 0;
  if (group === 'apps')
    return (
      status('readyReplicas') !== status('availableReplicas') || status('numberReady') !== status('numberAvailable')
    );
  if (kind !== 'Pod') return false;
  const isStopping = textAt(body, 'metadata', 'deletionTimestamp') !== '';
  if (!isStopping && textAt(body, 'metadata', 'annotations', 'simulation.keelson/ready') === 'false') return false;
  return ['initContainerStatuses', 'containerStatuses']
    .flatMap((field) => objectsAt(body, 'status', field))
    .some((one) => valueAt(one, 'state', 'running') !== undefined && (isStopping || !valueAt(one, 'ready')));
}
