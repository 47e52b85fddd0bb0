import { statSync } from 'node:fs';
import { FILES, NODE } from '../places.ts';
import { locate, query, SYSTEM_PATH } from '../program.ts';
import { listFiles } from '../read.ts';
import type { Stale } from './plan.ts';

/**
 * Returns the services that have started before their program or a file changed. An update thus finishes an interrupted
 * one, and applies a package or a drop-in that the user has installed.
 */
export async function findStale(): Promise<Stale> {
  const kubelet = [NODE.ca, NODE.kubeletConfig, NODE.kubeletFlags, '/etc/default/kubelet', '/etc/sysconfig/kubelet'];
  const containerd = [FILES.containerd, FILES.containerdDropIn, FILES.proxy];
  return {
    // Setup rewrites the master's configuration file after the first start, so that file's time would show a change
    // that needs no restart. Setup's own record has the real changes.
    'keelson-server': await changeOf('keelson-server', 'keelson', []),
    'keelson-balance': await changeOf('keelson-balance', 'keelson', [FILES.balancer]),
    containerd: await changeOf('containerd', 'containerd', [...containerd, ...listFiles(NODE.containerdDropIns)]),
    kubelet: await changeOf('kubelet', 'kubelet', [...kubelet, ...listFiles(NODE.kubeletDropIns)]),
  };
}

async function changeOf(unit: string, program: string, files: readonly string[]): Promise<Stale[keyof Stale]> {
  const shown = await query('systemctl', 'show', '--timestamp=us+utc', '--property=ExecMainStartTimestamp', unit);
  const [, date, time] = /(\d{4}-\S+) (\S+) UTC/.exec(shown) ?? [];
  const startMs = Date.parse(`${date}T${time}Z`);
  const isNewer = (path: string): boolean => (statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0) > startMs;
  if (isNewer(locate(SYSTEM_PATH, program) ?? '')) return 'program';
  return files.some(isNewer) ? 'file' : undefined;
}
