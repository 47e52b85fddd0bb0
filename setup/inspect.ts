import { existsSync } from 'node:fs';
import { networkInterfaces, totalmem } from 'node:os';
import { join } from 'node:path';
import { versionIn } from '../base/semantic-version.ts';
import { Settings } from '../config/settings.ts';
import { addressesOf } from '../server/master/state/derived-settings.ts';
import { hasStore, pathsOf, readRecord, restoringFileOf } from '../server/master/state/directory.ts';
import { familyOf, secondaryAddress } from '../server/master/state/ip-families.ts';
import { bindOnce } from '../server/process/preflight.ts';
import { hashFiles } from './ledger.ts';
import type { Choices, ClusterView, Facts, SetupRecord } from './model.ts';
import { BALANCER_PORT, DATA_DIRECTORY, FILES, KUBELET_PORT, NODE, SERVICE_USER } from './places.ts';
import { locate, query, SYSTEM_PATH, succeeds } from './program.ts';
import { readProxy } from './proxy.ts';
import { hasFiles, listFiles, readIfAny } from './read.ts';
import { inspectResolver } from './resolver.ts';
import { when } from './steps.ts';

const PROGRAMS = ['apt-get', 'dnf', 'runc', 'iptables', 'modprobe', 'kubectl', 'curl', 'tar'];
const UNITS = ['keelson-server', 'keelson-balance', 'containerd', 'kubelet', 'firewalld', 'docker', 'systemd-resolved'];
const UNIT_PATH = ['/etc', '/usr/local/lib', '/usr/lib', '/lib'].map((prefix) => `${prefix}/systemd/system`);
/** The interfaces of a Pod network. */
const POD_INTERFACE = /^(?:cni|flannel|cali|cilium|tunl|vxlan|kube-)/;

/** Observes the machine, and changes nothing. */
export async function inspectMachine(record: SetupRecord, choices: Choices): Promise<Facts> {
  const [versions, containerd, modules, states, user, administrator, busyPorts] = await Promise.all([
    readVersions(),
    inspectContainerd(),
    inspectModules(),
    query('systemctl', 'is-active', ...UNITS),
    query('getent', 'passwd', SERVICE_USER),
    findAdministrator(),
    findBusyPorts(choices),
  ]);
  const paths = pathsOf(DATA_DIRECTORY);
  const state = readRecord(paths)?.state;
  const kubeletSettings = readAll([NODE.kubeletConfig, ...listFiles(NODE.kubeletDropIns, '.conf')]);
  const activeUnits = UNITS.filter((_, i) => states.split('\n')[i]?.startsWith('activ'));
  return {
    record,
    hashes: hashFiles([...Object.values(FILES), ...Object.keys(record.files), administrator.kubeconfig]),
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    programs: PROGRAMS.filter((name) => locate(SYSTEM_PATH, name)),
    versions,
    paths: { containerd: locate(SYSTEM_PATH, 'containerd') ?? '', runc: locate(SYSTEM_PATH, 'runc') ?? '' },
    containerd,
    kubeletSettings,
    resolver: inspectResolver(choices, { kubeletSettings, activeUnits }),
    proxy: readProxy(),
    units: Object.fromEntries(UNITS.map((name) => [name, locate(UNIT_PATH, `${name}.service`)]).filter(([, at]) => at)),
    activeUnits,
    hasUfw: /^ENABLED=yes/m.test(readIfAny('/etc/ufw/ufw.conf') ?? ''),
    ...modules,
    podInterfaces: readIfAny('/proc/net/dev')?.match(/(?<=^ *)(?:cni0|flannel(?:-v6)?\.1)(?=:)/gm) ?? [],
    controllers: readIfAny('/sys/fs/cgroup/cgroup.controllers')?.split(/\s/),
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

/** Returns the kubelet's --node-ip, which has both families in a cluster that has both. */
export function nodeIpOf({ address, ranges }: ClusterView): string {
  const isDualStack = ranges.some((range) => familyOf(range) !== familyOf(address));
  return [address, (isDualStack && secondaryAddress(address)) || []].flat().join();
}

const readAll = (paths: readonly string[]): string =>
  paths
    .filter((path) => path !== FILES.kubeletDefaults)
    .map(readIfAny)
    .join('\n');

async function readVersions(): Promise<Facts['versions']> {
  const texts = await Promise.all([
    query('containerd', '--version'),
    query('runc', '--version'),
    query('kubelet', '--version'),
    query('kubeadm', 'version', '--output=short'),
  ]);
  const [containerd, runc, kubelet, kubeadm] = texts.map(versionIn);
  return { containerd, runc, kubelet, kubeadm };
}

const inspectContainerd = async (): Promise<Facts['containerd']> => ({
  config: await query('containerd', 'config', 'dump'),
  dropIns: readAll(listFiles(NODE.containerdDropIns, '.toml')),
  hasProxy: /_proxy=/i.test(await query('systemctl', 'show', '--property=Environment', 'containerd')),
});

async function inspectModules(): Promise<Pick<Facts, 'missingModules' | 'lacksModules'>> {
  const missingModules = [
    ...when(!readIfAny('/proc/filesystems')?.includes('overlay'), 'overlay'),
    ...when(!existsSync('/proc/sys/net/bridge'), 'br_netfilter'),
  ];
  const canAsk = missingModules.length > 0 && locate(SYSTEM_PATH, 'modprobe') !== undefined;
  return {
    missingModules,
    lacksModules: canAsk && !(await succeeds('modprobe', '--dry-run', '--all', ...missingModules)),
  };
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
