import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sendOnce } from '../../../client/kube/connections.ts';
import { client, KEELSON } from '../../../test/kit/cluster.ts';
import type { Host } from '../../../test/kit/hosts.ts';
import { spawnKubeApiserver } from '../../../test/kit/kubernetes.ts';
import { eventually, type Running } from '../../../test/kit/process.ts';
import type { SmallDisk } from '../../../test/kit/small-disk.ts';

/** The administrator's static token. */
export const TOKEN = 'a-token-of-the-site';
const WAIT = { timeoutMs: 240_000, everyMs: 250 };

/** One master's machine. */
export interface Master<Disk = Pick<SmallDisk, 'path'>> {
  readonly host: Host;
  /** A plain directory serves where no disk gets a fault. */
  readonly disk: Disk;
  /** Additional variables for Keelson. */
  readonly env?: NodeJS.ProcessEnv;
  /** In the order of their start. */
  readonly processes: Running[];
}

/** The machines of one cluster. */
export interface Site {
  readonly side: 'keelson' | 'kubernetes';
  readonly folder: string;
  readonly masters: readonly Master[];
  /** The host of the balancer and the clients. */
  readonly outside: Host;
}

export const dataDir = ({ disk }: Master): string => join(disk.path, 'keelson');
export const apiUrl = ({ host }: Master): string => `https://${host.address}:6443`;
const metricsUrl = ({ host }: Master): string => `http://${host.address}:2381`;
const peerUrl = ({ host }: Master): string => `http://${host.address}:2380`;

/** Starts the masters and `keelson balance`, and returns the balancer's URL. Closing the network stops them. */
export async function startSite(site: Site): Promise<string> {
  await writeFile(join(site.folder, 'tokens'), `${TOKEN},admin,admin,system:masters\n`, { mode: 0o600 });
  if (site.side === 'keelson')
    for (const master of site.masters)
      await spawnKeelson(site, master).waitFor(/The master \S+ is ready/, WAIT.timeoutMs);
  else await Promise.all(site.masters.map((master) => startKubernetes(site, master)));
  const flags = ['--listen=127.0.0.1:0', `--servers=${site.masters.map(apiUrl).join()}`];
  const balancer = site.outside.start(process.execPath, [KEELSON, 'balance', ...flags]);
  await balancer.waitFor(/(?:API server is ready[\s\S]*){3}/, WAIT.timeoutMs);
  return `https://${/127\.0\.0\.1:\d+/.exec(balancer.output() + balancer.errors())?.[0]}`;
}

/** Returns the master that leads the store. */
export function findLeader({ masters }: Site): Promise<Master> {
  const probe = async (): Promise<Master | undefined> => {
    const pages = await Promise.all(masters.map((master) => get(`${metricsUrl(master)}/metrics`)));
    return masters[pages.findIndex(({ text }) => /^etcd_server_is_leader 1/m.test(text))];
  };
  return eventually('a leader', probe, WAIT);
}

/** Starts `keelson server`, with the same command line every time. */
export function spawnKeelson(site: Site, master: Master): Running {
  const [founder = master] = site.masters;
  const joining = [`--join=${apiUrl(founder)}`, `--token-file=${join(dataDir(founder), 'token')}`];
  const args = [
    ...[KEELSON, 'server', ...(master === founder ? ['--init'] : joining), ...apiFlags(site, master)],
    ...[`--name=m${site.masters.indexOf(master)}`, `--data-dir=${dataDir(master)}`],
    `--listen-metrics-urls=${metricsUrl(master)}`,
  ];
  const server = master.host.start(process.execPath, args, { env: master.env ?? {} });
  master.processes.push(server);
  return server;
}

/** Each API server uses only the member on its own machine, as kubeadm arranges them. */
async function startKubernetes(site: Site, master: Master): Promise<void> {
  const { host, disk, processes } = master;
  const storeFlags = [
    ...[`--name=m${site.masters.indexOf(master)}`, `--data-dir=${join(disk.path, 'etcd')}`],
    ...[`--listen-peer-urls=${peerUrl(master)}`, `--initial-advertise-peer-urls=${peerUrl(master)}`],
    `--initial-cluster=${site.masters.map((each, i) => `m${i}=${peerUrl(each)}`).join()}`,
    `--listen-metrics-urls=${metricsUrl(master)}`,
  ];
  processes.push(host.start(client('ETCD'), storeFlags));
  await awaitSuccess(master, `${metricsUrl(master)}/health`);
  const flags = [
    ...apiFlags(site, master),
    ...['--etcd-servers=http://127.0.0.1:2379', `--cert-dir=${join(disk.path, 'certs')}`],
    ...['--authorization-mode=Node,RBAC', '--shutdown-watch-termination-grace-period=1s'],
  ];
  processes.push(spawnKubeApiserver(site.folder, flags, host.start));
  await awaitSuccess(master, `${apiUrl(master)}/readyz`);
}

const apiFlags = ({ folder }: Site, { host }: Master): readonly string[] => [
  `--advertise-address=${host.address}`,
  `--token-auth-file=${join(folder, 'tokens')}`,
  '--shutdown-delay-duration=2s',
];

async function awaitSuccess({ processes }: Master, url: string): Promise<void> {
  const about = (): string => processes.at(-1)?.errors().slice(-2000) ?? '';
  await eventually(url, async () => (await get(url)).status === 200 || undefined, { ...WAIT, about });
}

const get = (url: string) => sendOnce({ isInsecure: true }, { url, accept: '*/*', timeoutMs: 10_000 });
