// Runs the kubelet clients on their own thread, so that they do not delay the probe. Each message from the parent is
// answered with the number of connected clients.
import { parentPort, workerData } from 'node:worker_threads';
import { nodeName } from './client.ts';
import { Kubelet } from './kubelet.ts';

const REGISTERING_AT_ONCE = 32;

const { nodes, ports, isSpread } = workerData as {
  readonly nodes: number;
  readonly isSpread: boolean;
  readonly ports: readonly number[];
};
const portsOf = (index: number): readonly number[] => (isSpread && index % 2 === 1 ? ports.toReversed() : ports);
const kubelets = Array.from({ length: nodes }, (_, i) => new Kubelet(nodeName(i), portsOf(i)));
parentPort?.on('message', () => parentPort?.postMessage(kubelets.filter(({ isConnected }) => isConnected).length));
for (let i = 0; i < nodes; i += REGISTERING_AT_ONCE)
  await Promise.all(kubelets.slice(i, i + REGISTERING_AT_ONCE).map((kubelet) => kubelet.start()));
