import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { cp, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { BUILD_TIMEOUT_MS, buildOnce } from '../../kit/build-cache.ts';
import { clientAt } from '../../kit/cluster.ts';
import { API_SERVER_PROCESSES } from '../../kit/installation.ts';
import { output, run } from '../../kit/process.ts';
import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { buildPreviousPackages } from '../old-version.ts';
import { buildPackages } from '../packages.ts';
import type { Rack } from './machine.ts';

type Version = 'new' | 'previous';

const LAYER_SCRIPT = 'test/conformance/machines/layer.sh';

/** Shares the Debian package of this checkout or of the previous release with the machines, and returns its path. */
export async function buildPackage({ shared }: Rack, version: Version = 'new'): Promise<string> {
  const deb = await debOf(version);
  const path = join(version, basename(deb));
  await cp(deb, join(shared, path));
  return join('/srv', path);
}

/** Returns a layer of the root file system with an installed package, which saves each machine the installation. */
export async function buildLayer(version: Version = 'new'): Promise<string> {
  const deb = await debOf(version);
  const key = keyOnMachines(basename(dirname(deb)), readFileSync(LAYER_SCRIPT, 'utf8'));
  const folder = await buildOnce({ name: `machine-layer-${version}`, key }, (target) => {
    const args = ['--mount', 'bash', LAYER_SCRIPT, clientAt('machines/root'), deb, target];
    return output(run('unshare', args, { timeoutMs: BUILD_TIMEOUT_MS }));
  });
  return join(folder, 'layer');
}

/** Returns the key of a build that depends on the machines' root file system, and on `inputs`. */
export const keyOnMachines = (...inputs: readonly string[]): string =>
  hash('sha256', JSON.stringify([readFileSync(clientAt('machines/.done'), 'utf8'), ...inputs])).slice(0, 16);

async function debOf(version: Version): Promise<string> {
  const built = await (version === 'new' ? buildPackages() : buildPreviousPackages());
  return join(built, (await readdir(built)).find((file) => file.endsWith('.deb')) ?? assert.fail('needs dpkg-deb'));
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
