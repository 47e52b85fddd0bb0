import { spawnSync } from 'node:child_process';
import { POD_LIMITS } from './limits.ts';

/** What a replica has for itself: files and a network, only files, or neither. */
export type Isolation = 'full' | 'files' | 'none';

/** Many systems keep `ip` outside an ordinary user's path. */
export const SYSTEM_PATH = 'PATH=$PATH:/usr/sbin:/sbin';

/** Returns the arguments of `unshare` and `nsenter` that select a replica's namespaces. */
export const namespaceFlags = (isolation: Isolation): readonly string[] =>
  isolation === 'full' ? ['--user', '--mount', '--uts', '--net'] : ['--user', '--mount', '--uts'];

const SHARED_PORTS = "shares this machine's network, so replicas and parallel runs need {port} instead of fixed ports";

/** Returns the best isolation up to `wanted` that this system allows, and calls `warn` if that is less. */
export function findIsolation(wanted: 'full' | 'files', warn: (text: string) => void): Isolation {
  const noFiles = probe('files', 'nsenter --version && mount --rbind /dev /dev');
  if (noFiles !== undefined) {
    warn(
      `user namespaces are unavailable (${noFiles}). The program gets its arguments, variables, RBAC and webhooks. ` +
        'It finds no files at fixed paths, which in-cluster configuration and most leader elections need, ' +
        `and it ${SHARED_PORTS}. See docs/testing/chaos.md#without-user-namespaces`,
    );
    return 'none';
  }
  const noNetwork = wanted === 'full' ? probe('full', 'ip link set lo up') : undefined;
  if (noNetwork === undefined) return wanted;
  warn(`network namespaces are unavailable (${noNetwork}; they need iproute2). The program ${SHARED_PORTS}`);
  return 'files';
}

/** Returns the reason why a script fails in new namespaces, or undefined if it succeeds. */
function probe(isolation: Isolation, script: string): string | undefined {
  if (process.platform !== 'linux') return 'they need Linux';
  const args = [...namespaceFlags(isolation), '--map-root-user', '/bin/sh', '-c', `${SYSTEM_PATH}; ${script}`];
  const { status, stderr, error } = spawnSync('unshare', args, { encoding: 'utf8', timeout: POD_LIMITS.setupMs });
  if (error !== undefined) return `cannot run unshare of util-linux: ${error.message}`;
  return status === 0 ? undefined : stderr.trim().split('\n')[0];
}
