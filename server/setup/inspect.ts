import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { networkInterfaces, totalmem } from 'node:os';
import { join } from 'node:path';
import { Settings } from '../../config/settings.ts';
import { addressesOf } from '../master/state/derived-settings.ts';
import { hasStore, pathsOf, readRecord, restoringFileOf } from '../master/state/directory.ts';
import { bindOnce } from '../process/preflight.ts';
import { hashFiles } from './ledger.ts';
import type { Choices, Facts, SetupRecord, Version } from './model.ts';
import { BALANCER_PORT, DATA_DIRECTORY, FILES, KUBELET_PORT, NODE, SERVICE_USER } from './places.ts';
import { query, SYSTEM_PATH } from './program.ts';
import { when } from './steps.ts';

const PROGRAMS = ['apt-get', 'dnf', 'runc', 'iptables', 'modprobe', 'kubectl', 'curl', 'tar'];
const UNITS = ['keelson-server', 'keelson-balance', 'containerd', 'kubelet', 'firewalld', 'docker'];
const UNIT_PATH = ['/etc', '/usr/local/lib', '/usr/lib', '/lib'].map((prefix) => `${prefix}/systemd/system`);
/** The interfaces of a Pod network, which stay after an undo. */
const POD_INTERFACE = /^(?:cni|flannel|cali|cilium|tunl|vxlan|kube-)/;

/** Observes the machine, and changes nothing. */
export async function inspectMachine(record: SetupRecord, choices: Choices): Promise<Facts> {
  const [containerd, kubelet, kubeadm, config, states, user, administrator, busyPorts] = await Promise.all([
    query('containerd', '--version'),
    query('kubelet', '--version'),
    query('kubeadm', 'version', '--output=short'),
    query('containerd', 'config', 'dump'),
    query('systemctl', 'is-active', ...UNITS),
    query('getent', 'passwd', SERVICE_USER),
    findAdministrator(),
    findBusyPorts(choices),
  ]);
  const paths = pathsOf(DATA_DIRECTORY);
  const state = readRecord(paths)?.state;
  return {
    record,
    hashes: hashFiles([...Object.values(FILES), ...Object.keys(record.files), administrator.kubeconfig]),
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    programs: PROGRAMS.filter((name) => locate(SYSTEM_PATH, name)),
    versions: { containerd: versionIn(containerd), kubelet: versionIn(kubelet), kubeadm: versionIn(kubeadm) },
    containerd: { path: locate(SYSTEM_PATH, 'containerd') ?? '', config },
    units: Object.fromEntries(UNITS.map((name) => [name, locate(UNIT_PATH, `${name}.service`)]).filter(([, at]) => at)),
    activeUnits: UNITS.filter((_, i) => states.split('\n')[i]?.startsWith('activ')),
    missingModules: [
      ...when(!readIfAny('/proc/filesystems')?.includes('overlay'), 'overlay'),
      ...when(!existsSync('/proc/sys/net/bridge'), 'br_netfilter'),
    ],
    controllers: readIfAny('/sys/fs/cgroup/cgroup.controllers')?.split(/\s/),
    hasSwap: /^\//m.test(readIfAny('/proc/swaps') ?? ''),
    memoryBytes: totalmem(),
    networks: listNetworks(),
    busyPorts,
    hasServiceUser: user !== '',
    hasCniPrograms: existsSync(join(NODE.cniPrograms, 'bridge')),
    hasStaticPods: hasFiles(NODE.manifests),
    isNode: existsSync(NODE.kubeconfig),
    master: state === undefined ? 'none' : state === 'member' ? state : 'starting',
    hasStore: hasStore(paths) && !existsSync(restoringFileOf(paths)),
    administrator,
  };
}

/** Returns a file's text, or undefined if it does not exist. */
export const readIfAny = (path: string): string | undefined =>
  existsSync(path) ? readFileSync(path, 'utf8') : undefined;

/** Reports whether a directory has entries that are not hidden. */
export const hasFiles = (path: string): boolean =>
  existsSync(path) && readdirSync(path).some((name) => !name.startsWith('.'));

const locate = (folders: readonly string[], name: string): string | undefined =>
  folders.map((folder) => join(folder, name)).find(existsSync);

function versionIn(text: string): Version | undefined {
  const found = /(\d+)\.(\d+)\.\d/.exec(text);
  return found === null ? undefined : [Number(found[1]), Number(found[2])];
}

async function findAdministrator(): Promise<Facts['administrator']> {
  const entry = await query('getent', 'passwd', process.env['SUDO_UID'] ?? '0');
  const [, , uid = '0', gid = '0', , home = '/root'] = entry.split(':');
  return { owner: `${uid}:${gid}`, kubeconfig: join(home, '.kube/config') };
}

async function findBusyPorts({ role, machineSettings }: Choices): Promise<Facts['busyPorts']> {
  const { apiUrl, clientUrl, peerUrl } = addressesOf(Settings.of('master', machineSettings), '127.0.0.1');
  const urls = when(role === 'master', apiUrl, clientUrl, peerUrl);
  const ports = [
    { port: BALANCER_PORT, unit: 'keelson-balance' },
    { port: KUBELET_PORT, unit: 'kubelet' },
    ...urls.map((url) => ({ port: Number(new URL(url).port || 443), unit: 'keelson-server' })),
  ];
  const errors = await Promise.all(ports.map(({ port }) => bindOnce('0.0.0.0', port)));
  return ports.filter((_, i) => errors[i] === 'EADDRINUSE');
}

function listNetworks(): readonly string[] {
  const preferred = /^(\S+)\t0{8}\t/m.exec(readIfAny('/proc/net/route') ?? '')?.[1];
  return Object.entries(networkInterfaces())
    .filter(([name]) => !POD_INTERFACE.test(name))
    .sort(([one], [other]) => Number(other === preferred) - Number(one === preferred))
    .flatMap(([, addresses = []]) => addresses)
    .flatMap(({ internal, scopeid, cidr }) => (internal || scopeid || cidr === null ? [] : [cidr]));
}
