import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../io/node/free-ports.ts';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { createCa, type KeyPair } from '../../pki/certificate.ts';
import { layOutMembers } from '../../test/kit/etcd.ts';
import { startKubeMaster, tokenFlag, writeTokens } from '../../test/kit/kubernetes.ts';
import { Machine, WAIT } from '../../test/kit/masters.ts';
import type { Running } from '../../test/kit/process.ts';
import { kill, pidsOf } from '../installed/site.ts';

/** One whole master with its store, its controllers and its scheduler. */
export interface Master {
  readonly port: number;
  /** Resolves when the API server is ready. After `kill`, it continues with the same data. */
  start(): Promise<void>;
  kill(): Promise<void>;
  pids(): readonly number[];
  /** Returns the issuer of clients' certificates, once the master has started. */
  ca(): KeyPair;
}

/** `program` is the `cli/main.js` of another build. */
export async function keelsonMaster(folder: string, processes: number, program?: string): Promise<Master> {
  writeTokens(folder);
  const flags = [tokenFlag(folder), `--apiserver-workers=${processes}`, '--bind-address=127.0.0.1'];
  const machine = await Machine.onLoopback(join(folder, 'master'), { flags, env: PROCESS_SETTINGS, program });
  const read = (name: string): string => readFileSync(join(machine.dataDir, 'pki', name), 'utf8');
  return {
    port: machine.ports.api,
    start: async () => void (await machine.start(machine.argsWith(machine))),
    kill: () => kill(machine),
    pids: () => pidsOf(machine),
    ca: () => ({ certificatePem: read('ca.crt'), keyPem: read('ca.key') }),
  };
}

export async function kubernetesMaster(folder: string): Promise<Master> {
  writeTokens(folder);
  const ca = createCa('clients', Date.now());
  writeFileSync(join(folder, 'ca.crt'), ca.certificatePem);
  const [port = 0] = await freePorts(1);
  const [{ name = '', dataDir = '', clientUrl = '', peerUrl = '' } = {}] = await layOutMembers(folder, 1);
  const member = {
    flags: [
      ...[`--name=${name}`, `--data-dir=${dataDir}`, `--initial-cluster=${name}=${peerUrl}`],
      ...[`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl}`],
      ...[`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
    ],
    healthUrl: clientUrl,
  };
  const flags = [
    ...['--authorization-mode=Node,RBAC', '--enable-admission-plugins=NodeRestriction'],
    `--client-ca-file=${join(folder, 'ca.crt')}`,
  ];
  // Nothing restarts a program that has lost its Lease. Keelson's controllers have no rate limit either.
  const components = { flags: ['--leader-elect=false', '--kube-api-qps=5000', '--kube-api-burst=5000'] };
  const running: Running[] = [];
  return {
    port,
    start: () =>
      startKubeMaster({ folder, storeUrls: [clientUrl], port, member, flags, components, wait: WAIT }, running),
    kill: async () => void (await Promise.all(running.splice(0).map((program) => program.stop('SIGKILL')))),
    pids: () => running.map(({ pid }) => pid),
    ca: () => ca,
  };
}
