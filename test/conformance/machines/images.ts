import { hash } from 'node:crypto';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { RELEASES } from '../../../apiserver/scheme/releases.ts';
import { imageOf } from '../../../workloads/components.ts';
import { clientAt } from '../../kit/cluster.ts';
import { output, run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { REGISTRY, VARIABLES } from './files.ts';
import type { Rack } from './machine.ts';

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
  {
    names: ['3.6', '3.10', '3.10.1', '3.10.2'].map((tag) => `registry.k8s.io/pause:${tag}`),
    config: { Entrypoint: ['pause'] },
  },
  { names: RELEASES.map((release) => imageOf('coredns', release)), config: { Entrypoint: ['coredns'] } },
  {
    names: [
      'docker.io/library/busybox:1.37',
      ...RELEASES.flatMap((release) => [imageOf('kube-proxy', release), `registry.k8s.io/kube-proxy:v${release}.0`]),
    ],
    config: { Cmd: ['sh'] },
  },
];

/** Starts a registry with the images of the add-ons and of the manual's application. */
export async function startRegistry({ folder, outside }: Rack): Promise<void> {
  const rootdirectory = join(folder, 'registry');
  await writeImages(join(rootdirectory, 'docker/registry/v2'), await buildLayer(join(folder, 'layer')));
  const config = join(folder, 'registry.json');
  const storage = { filesystem: { rootdirectory } };
  await writeFile(
    config,
    JSON.stringify({ version: '0.1', storage, http: { addr: REGISTRY }, log: { level: 'error' } }),
  );
  outside.start(clientAt('registry/usr/bin/docker-registry'), ['serve', config]);
  const ask = () => output(outside.run('curl', ['-fsS', '--noproxy', '*', `http://${REGISTRY}/v2/`]));
  await eventually('the registry', ask, { timeoutMs: 120_000, everyMs: 200 });
}

async function buildLayer(cwd: string): Promise<Buffer> {
  await mkdir(join(cwd, 'usr/local/bin'), { recursive: true });
  for (const [name, text] of Object.entries(SCRIPTS))
    await writeFile(join(cwd, 'usr/local/bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  await copyFile(clientAt('machines/layer.tar'), join(cwd, 'layer.tar'));
  await output(run('tar', ['--append', '--file=layer.tar', 'usr'], { cwd }));
  return readFile(join(cwd, 'layer.tar')).finally(() => rm(cwd, { recursive: true }));
}

/** Writes the registry's storage directly. All images have the same layer. */
async function writeImages(storage: string, contents: Buffer): Promise<void> {
  async function put(path: string, data: string | Buffer): Promise<void> {
    await mkdir(dirname(join(storage, path)), { recursive: true });
    await writeFile(join(storage, path), data);
  }
  async function putBlob(type: string, data: string | Buffer) {
    const hex = hash('sha256', data);
    await put(`blobs/sha256/${hex.slice(0, 2)}/${hex}/data`, data);
    return { mediaType: `application/vnd.oci.image.${type}`, digest: `sha256:${hex}`, size: data.length };
  }
  const layer = await putBlob('layer.v1.tar', contents);
  const rootfs = { type: 'layers', diff_ids: [layer.digest] };
  const platform = { os: 'linux', architecture: process.arch === 'x64' ? 'amd64' : process.arch };
  for (const image of IMAGES) {
    const settings = { ...image.config, Env: ['PATH=/usr/local/bin:/usr/sbin:/bin', ...VARIABLES] };
    const config = await putBlob('config.v1+json', JSON.stringify({ ...platform, rootfs, config: settings }));
    const manifest = await putBlob('manifest.v1+json', JSON.stringify({ schemaVersion: 2, config, layers: [layer] }));
    for (const name of image.names) {
      const [repository, tag] = name.replace(/^[^/]+/, 'repositories').split(':');
      for (const { digest } of [config, layer])
        await put(`${repository}/_layers/${digest.replace(':', '/')}/link`, digest);
      for (const place of [`revisions/${manifest.digest.replace(':', '/')}`, `tags/${tag}/current`])
        await put(`${repository}/_manifests/${place}/link`, manifest.digest);
    }
  }
}
