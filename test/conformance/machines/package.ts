import assert from 'node:assert/strict';
import { cp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { API_SERVER_PROCESSES } from '../../kit/installation.ts';
import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { buildPreviousPackages } from '../old-version.ts';
import { buildPackages } from '../packages.ts';
import type { Rack } from './machine.ts';

/** Shares the Debian package of this checkout or of the previous release with the machines, and returns its path. */
export async function buildPackage({ shared }: Rack, version: 'new' | 'previous' = 'new'): Promise<string> {
  const built = await (version === 'new' ? buildPackages() : buildPreviousPackages());
  const name = (await readdir(built)).find((file) => file.endsWith('.deb')) ?? assert.fail('needs dpkg-deb');
  const path = join(version, name);
  await cp(join(built, name), join(shared, path));
  return join('/srv', path);
}

/** Reports whether a master gets `API_SERVER_PROCESSES`. The others keep setup's `auto`. */
export const hasFixedProcesses = (machine: string): boolean => IS_RELEASE_RUN || machine === 'm1';

/** Adds the flags that setup needs on a small machine without cgroup controllers and Flannel's images. */
export function inContainer(command: string, machine = 'm1'): string {
  if (!/keelson setup (?:master|worker)/.test(command)) return command;
  const addons = command.includes('--join') ? '' : ' --addons coredns,kube-proxy';
  const processes =
    command.includes('setup master') && hasFixedProcesses(machine)
      ? ` --set apiserver-workers=${API_SERVER_PROCESSES}`
      : '';
  return `${command} --ignore-preflight-errors SystemVerification,Swap${addons}${processes}`;
}
