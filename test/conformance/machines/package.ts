import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { output, run } from '../../kit/process.ts';
import type { Rack } from './machine.ts';

/** Builds the Debian package of a checkout in the shared folder `name`, and returns its path on the machines. */
export async function buildPackage({ shared }: Rack, { name = 'new', checkout = '.' } = {}): Promise<string> {
  const args = ['tools/package.mjs', join(shared, name), '--only=deb'];
  await output(run(process.execPath, args, { cwd: checkout, timeoutMs: 600_000 }));
  return `/srv/${name}/${(await readdir(join(shared, name))).find((file) => file.endsWith('.deb'))}`;
}

/** Adds the flags that a machine without cgroup controllers and Flannel's images needs for setup or kubeadm. */
export function inContainer(command: string): string {
  if (!/keelson setup (?:master|worker)|kubeadm upgrade/.test(command)) return command;
  const addons = /--join|kubeadm/.test(command) ? '' : ' --addons coredns,kube-proxy';
  return `${command} --ignore-preflight-errors SystemVerification,Swap${addons}`;
}
