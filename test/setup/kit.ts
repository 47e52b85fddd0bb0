/** Machines and command lines for the tests of setup's plans. */

import { choicesOf } from '../../setup/apply.ts';
import type { Facts, Plan, Request, Role, SetupState, Step } from '../../setup/model.ts';
import { readRequest } from '../../setup/request.ts';
import { hashOf } from '../../setup/steps.ts';
import { formatSetupToken, type SetupToken } from '../../setup/token.ts';

const caHash = 'c'.repeat(64);
export const TOKENS = {
  master: { role: 'master', caHash, id: '0123abcd', secret: '5ec2e7'.padEnd(32, '0'), sealed: 'a+/=' },
  worker: { role: 'worker', caHash, id: 'abc123', secret: '5ec2e7'.padEnd(16, 'z') },
} satisfies Record<Role, SetupToken>;
export const EMPTY_MACHINE: Facts = {
  record: { formatVersion: 1, files: {} },
  hashes: {},
  architecture: 'amd64',
  programs: ['apt-get', 'runc', 'iptables', 'kubectl'],
  versions: { containerd: [2, 1, 9], runc: [1, 4, 1], kubelet: [1, 36, 0], kubeadm: [1, 36, 0] },
  paths: { containerd: '/usr/bin/containerd', runc: '/usr/sbin/runc' },
  containerd: { config: 'SystemdCgroup = true', dropIns: '', hasProxy: false },
  kubeletSettings: '',
  resolver: { path: '/etc/resolv.conf', loopbacks: [] },
  proxy: { HTTPS_PROXY: 'http://user:5ec2e7@proxy.example' },
  hasUfw: false,
  lacksModules: false,
  podInterfaces: [],
  units: { 'keelson-server': '/lib', 'keelson-balance': '/lib', containerd: '/lib', kubelet: '/lib' },
  activeUnits: [],
  missingModules: [],
  controllers: ['cpu', 'cpuset', 'memory', 'pids'],
  memoryBytes: 2 ** 32,
  networks: ['10.0.0.1/24'],
  busyPorts: [],
  hasServiceUser: true,
  hasCniPrograms: true,
  hasStaticPods: false,
  isNode: false,
  master: 'none',
  hasStore: false,
  administrator: { owner: '0:0', kubeconfig: '/root/.kube/config' },
};

/** The name of a token file is the role of its token. */
export const requestOf = (role: Role, flags: Record<string, string>): Promise<Request> =>
  readRequest(role, new Map(Object.entries(flags)), {
    earlier: undefined,
    defaultName: 'm1',
    read: async (path) => (path in TOKENS ? formatSetupToken(TOKENS[path as Role]) : 'AWS_SECRET_ACCESS_KEY=5ec2e7'),
  });

export const REQUESTS = {
  'the first master': await requestOf('master', { 'backup-url': 's3://b/p', 'backup-credentials-file': '-' }),
  'another master': await requestOf('master', { join: '10.0.0.2', 'token-file': 'master' }),
  'a worker': await requestOf('worker', { join: '10.0.0.2', 'token-file': 'worker' }),
};

export const setupStateOf = (request: Request, facts: Facts, run = 1): SetupState => ({
  request: { ...request, reservedMib: request.reservedMib ?? facts.record.setup?.choices.reservedMib },
  facts,
  credentials: request.credentials,
  fresh: { token: `5ec2e7-token-${run}`, backupKey: `5ec2e7-key-${run}` },
  cluster: {
    release: '1.36',
    address: '10.0.0.1',
    apiUrls: ['https://10.0.0.2:6443'],
    ranges: ['10.244.0.0/16'],
    caHash: request.join && caHash,
  },
});
export const stepsOf = ({ stages }: Plan): readonly Step[] => stages.flatMap(({ steps }) => steps);
export const isTask = (name: string) => (step: Step) => step.type === 'task' && step.task === name;

/** Returns the machine after some steps. */
export function factsAfter(state: SetupState, steps: readonly Step[]): Facts {
  const { facts, cluster } = state;
  const hashes = { ...facts.hashes };
  for (const step of steps) {
    if (step.type === 'write') hashes[step.path] = hashOf(step.text);
    if (step.type === 'remove') delete hashes[step.path];
  }
  const files = Object.fromEntries(Object.entries(hashes).map(([path, hash]) => [path, [hash]]));
  const setup = {
    choices: choicesOf(state),
    cluster,
    hadContainerd: false,
    isComplete: facts.record.setup?.isComplete === true || steps.some(isTask('annotate')),
  };
  const isStarted = steps.some((step) => step.type === 'run' && step.argv.join(' ').endsWith('start keelson-server'));
  const [master, isNode] = [isStarted ? ('member' as const) : facts.master, facts.isNode || steps.some(isTask('join'))];
  return { ...facts, hashes, master, isNode, record: { formatVersion: 1, files, setup } };
}
