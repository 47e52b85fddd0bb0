import { join } from 'node:path';
import { assert } from '../../base/assert.ts';
import { Prng } from '../../base/prng.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { controlDirectory, serveControl } from '../../fault-injection/control-socket.ts';
import { Injector } from '../../fault-injection/injector.ts';
import { PeerNetwork } from '../../fault-injection/peer-network.ts';
import type { SupervisedChild } from '../../server/process/supervisor.ts';
import type { Endpoints } from './endpoints.ts';
import { type LocalInstance, ProcessInstance } from './fault-instance.ts';
import type { ClusterPlan } from './plan.ts';

export interface LocalFaultsOptions {
  readonly dataDir: string;
  readonly plan: ClusterPlan;
  readonly endpoints: Endpoints;
  /** A proxy takes each member's peer port, and the member listens on one of these ports of 127.0.0.1. */
  readonly innerPeerPorts: readonly number[];
  readonly members: readonly SupervisedChild[];
  readonly apiServers: readonly SupervisedChild[];
  readonly storeAccess: KvClientOptions;
  readonly apiAccess: LocalInstance['apiAccess'];
}

/** The faults of `keelson up --allow-faults`: proxies between the members, an injector, and its control socket. */
export class LocalFaults {
  readonly #options: LocalFaultsOptions;
  readonly #network = new PeerNetwork(new Prng(0));
  readonly #instances: ProcessInstance[] = [];
  readonly #injector: Injector;
  #control: { close(): Promise<void> } | undefined;

  constructor(options: LocalFaultsOptions) {
    this.#options = options;
    this.#injector = new Injector({
      instances: this.#instances,
      backupPath: join(controlDirectory(options.dataDir), 'backup.db'),
      part: (group, others) => this.#network.part(group, others),
    });
    for (const i of options.members.keys())
      this.#instances.push(new ProcessInstance(instanceAt(i, options), this.#injector.linkOf(i)));
  }

  /** Opens the proxies, before the members start. Errors: those of listen. */
  async connect(): Promise<void> {
    const { plan, innerPeerPorts } = this.#options;
    for (const [i, { name, peerPort }] of plan.members.entries())
      await this.#network.stand(name, peerPort, innerPeerPorts[i] ?? 0, plan.host);
  }

  /** Opens the control socket, given the members' hexadecimal IDs by name. */
  async serve(ids: ReadonlyMap<string, string>): Promise<void> {
    for (const [name, id] of ids) this.#network.learn(BigInt(`0x${id}`), name);
    this.#control = await serveControl(this.#options.dataDir, this.#injector);
  }

  /** Ends all faults except kills, so that the processes can stop cleanly. */
  async release(): Promise<void> {
    await this.#control?.close();
    await this.#injector.close();
    await Promise.all(this.#instances.map((instance) => instance.close()));
  }

  /** Closes the proxies, after the members have stopped. */
  disconnect(): void {
    this.#network.close();
  }
}

function instanceAt(index: number, options: LocalFaultsOptions): LocalInstance {
  const { plan, endpoints, storeAccess, apiAccess } = options;
  const [member, apiServer, own] = [options.members[index], options.apiServers[index], endpoints.members[index]];
  assert(member !== undefined && apiServer !== undefined && own !== undefined, 'every instance has both processes');
  return {
    member,
    apiServer,
    apiUrl: endpoints.apiservers[index]?.url ?? '',
    apiAccess,
    storeAccess: { ...storeAccess, endpoints: storeAccess.endpoints.slice(index, index + 1) },
    identity: {
      name: own.name,
      dataDir: own.dataDir,
      advertisePeerUrls: [own.peer],
      initialCluster: endpoints.members.map(({ name, peer }) => ({ name, peerUrls: [peer] })),
      initialClusterToken: plan.token,
    },
  };
}
