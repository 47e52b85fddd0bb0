// Runs kubelet clients, each with its own certificate and loopback address. It answers each command with their state.
import { issueClient, type KeyPair } from '../../pki/certificate.ts';
import { nodeName } from '../envelope/client.ts';
import { Kubelet } from '../envelope/kubelet.ts';

export type Command =
  | { readonly type: 'add'; readonly count: number; readonly port: number; readonly ca: KeyPair }
  | { readonly type: 'reset' | 'disconnect' | 'expire' | 'report' };

export interface KubeletsState {
  /** Those whose watches are open, and whose Lease has been renewed on their connection. */
  readonly connected: number;
  readonly dials: number;
  /** Those that the node controller has marked as not ready, and the longest gap of a Lease, since the last reset. */
  readonly unready: number;
  readonly gapMs: number;
}

/** Source: client-go transport/cache.go. */
const HANDSHAKE_TIMEOUT_MS = 10_000;

const kubelets: Kubelet[] = [];

process.on('disconnect', () => process.exit());
process.on('message', async (command: Command) => {
  if (command.type === 'add') await Promise.all(Array.from({ length: command.count }, () => addKubelet(command)));
  if (command.type === 'reset') for (const kubelet of kubelets) kubelet.resetMeasures();
  if (command.type === 'disconnect') await Promise.all(kubelets.map((kubelet) => kubelet.disconnect()));
  if (command.type === 'expire') for (const kubelet of kubelets) kubelet.expireWatches();
  process.send?.(currentState());
});

function addKubelet({ port, ca }: { readonly port: number; readonly ca: KeyPair }): Promise<void> {
  const index = kubelets.length;
  const name = nodeName(index);
  const issued = issueClient(ca, { commonName: `system:node:${name}`, organizations: ['system:nodes'] }, Date.now());
  const client = {
    cert: issued.certificatePem,
    key: issued.keyPem,
    drains: true,
    handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS,
    localAddress: `127.1.${Math.floor(index / 250)}.${1 + (index % 250)}`,
  };
  const kubelet = new Kubelet(name, [port], { client, isFaithful: true });
  kubelets.push(kubelet);
  return kubelet.start();
}

function currentState(): KubeletsState {
  const total = (field: 'isConnected' | 'wasUnready' | 'dials'): number =>
    kubelets.reduce((sum, kubelet) => sum + Number(kubelet[field]), 0);
  return {
    connected: total('isConnected'),
    dials: total('dials'),
    unready: total('wasUnready'),
    gapMs: kubelets.reduce((most, { longestGapMs }) => Math.max(most, longestGapMs), 0),
  };
}
