import { hash } from 'node:crypto';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RELEASES } from '../../../apiserver/scheme/releases.ts';
import { clientAt } from '../../kit/cluster.ts';
import { output, run } from '../../kit/process.ts';

/** The real programs, behind scripts that adapt their configuration to a machine in a container. */
const SCRIPTS = {
  // The zeros keep kube-proxy from setting limits that belong to the whole kernel.
  'kube-proxy': `{ cat "\${1#--config=}"; echo
echo 'conntrack: {maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}'; } > /tmp/config
shift; exec /opt/kube-proxy --config=/tmp/config "$@"`,
  // There is no upstream resolver, and this version cannot exempt a zone from its cache.
  coredns: `sed -e '/forward .*{/,/}/d' -e '/cache .*{/,/}/d' -e '/loop/d' "$2" > /dev/shm/Corefile
exec /opt/coredns -conf /dev/shm/Corefile`,
  pause: 'trap exit TERM; sleep 2147483647 & wait',
};

const IMAGES = [
  { tags: ['localhost/pause:1'], config: { Entrypoint: ['pause'] } },
  {
    tags: ['v1.12.1', 'v1.14.6'].map((tag) => `registry.k8s.io/coredns/coredns:${tag}`),
    config: { Entrypoint: ['coredns'] },
  },
  {
    tags: ['docker.io/library/busybox:1.37', ...RELEASES.map((release) => `registry.k8s.io/kube-proxy:v${release}.0`)],
    config: { Cmd: ['sh'] },
  },
];

/** Writes `images.tar` into a folder, with the images of the add-ons and of the manual's application. */
export async function writeImages(folder: string): Promise<void> {
  const cwd = join(folder, 'images');
  await mkdir(join(cwd, 'usr/local/bin'), { recursive: true });
  for (const [name, text] of Object.entries(SCRIPTS))
    await writeFile(join(cwd, 'usr/local/bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  await copyFile(clientAt('machine/layer.tar'), join(cwd, 'layer.tar'));
  await output(run('tar', ['--append', '--remove-files', '--file=layer.tar', 'usr'], { cwd }));
  const rootfs = { type: 'layers', diff_ids: [`sha256:${hash('sha256', await readFile(join(cwd, 'layer.tar')))}`] };
  const platform = { os: 'linux', architecture: process.arch === 'x64' ? 'amd64' : process.arch };
  const Env = ['PATH=/usr/local/bin:/usr/sbin:/bin'];
  for (const [i, { config }] of IMAGES.entries())
    await writeFile(join(cwd, `${i}.json`), JSON.stringify({ ...platform, rootfs, config: { ...config, Env } }));
  const manifest = IMAGES.map(({ tags }, i) => ({ Config: `${i}.json`, RepoTags: tags, Layers: ['layer.tar'] }));
  await writeFile(join(cwd, 'manifest.json'), JSON.stringify(manifest));
  await output(run('sh', ['-c', 'tar -cf ../images.tar *'], { cwd }));
  await rm(cwd, { recursive: true });
}
