import type { ApiServer } from '../../apiserver/server.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { ControlPlane, Instance } from '../../fault-injection/control-plane.ts';
import type { ControlPlaneFault } from '../keelson.d.ts';
import { inTime } from '../ready.ts';

/** The store is envtest's process, so no other fault of the control plane is possible. */
const KINDS: readonly ControlPlaneFault['kind'][] = ['kill', 'restart', 'compact'];

/** Returns the control plane whose only instance is envtest's API server. */
export const envtestPlane = (instance: EnvtestInstance): ControlPlane => ({
  instances: [instance],
  backupPath: '',
  part: () => reject('partition'),
  check: ({ kind }) => {
    if (!KINDS.includes(kind)) reject(kind);
  },
});

function reject(what: string): never {
  throw new RangeError(
    `${what} needs a cluster that Keelson starts; envtest has ${KINDS.join(', ')} and the faults aimed at an API user`,
  );
}

/** An API server that stops and starts within its process, which must stay alive for envtest. */
export class EnvtestInstance implements Instance {
  readonly name = 'kube-apiserver';
  readonly #kv: KvClient;
  readonly #run: () => Promise<ApiServer>;
  #server: ApiServer | undefined;

  constructor(kv: KvClient, run: () => Promise<ApiServer>) {
    this.#kv = kv;
    this.#run = run;
  }

  /** Returns the number of connections to the API server. */
  async connections(): Promise<number> {
    return (await this.#server?.connections()) ?? 0;
  }

  store(): KvClient {
    return this.#kv;
  }

  kill(): Promise<void> {
    return this.stop();
  }

  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    await server?.close();
  }

  async start(): Promise<void> {
    this.#server ??= await this.#run();
  }

  async ready(): Promise<void> {
    if (this.#server !== undefined) await inTime(this.#server.ready, "see envtest's output");
  }

  setFrozen(isFrozen: boolean): void {
    if (isFrozen) reject('freeze');
  }

  setDiskFull(isFull: boolean): void {
    if (isFull) reject('fill-disk');
  }

  async restore(): Promise<void> {
    reject('restore');
  }

  async serveUser(): Promise<string> {
    return reject("a user's etcd endpoint");
  }
}
