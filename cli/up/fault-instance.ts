import type { ChildProcess } from 'node:child_process';
import type { RestoreSettings } from '../../config/snapshot-options.ts';
import { connectKvClient, type KvClientOptions } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { sendState, serveChild } from '../../fault-injection/child-channel.ts';
import { type Instance, setAside } from '../../fault-injection/control-plane.ts';
import type { InjectorLink } from '../../fault-injection/link.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import type { Access } from '../../kube-client/access.ts';
import { untilReady } from '../../kube-client/ready.ts';
import type { SupervisedChild } from '../../server/process/supervisor.ts';
import { UP_LIMITS } from './limits.ts';

/** A member of a local cluster and the API server beside it. */
export interface LocalInstance {
  readonly member: SupervisedChild;
  readonly apiServer: SupervisedChild;
  readonly apiUrl: string;
  /** Returns the administrator's credentials. */
  readonly apiAccess: () => Access;
  readonly storeAccess: KvClientOptions;
  readonly identity: Pick<
    RestoreSettings,
    'name' | 'dataDir' | 'advertisePeerUrls' | 'initialCluster' | 'initialClusterToken'
  >;
}

/** The processes of one instance under faults: signals act on them from outside, and the rest goes over their channels. */
export class ProcessInstance implements Instance {
  readonly name: string;
  readonly #local: LocalInstance;
  readonly #users: { readonly user: string; readonly url: string }[] = [];
  #process: ChildProcess | undefined;
  #kv: KvClient | undefined;
  #isDiskFull = false;
  #isFrozen = false;

  /** Must be called before the processes start. */
  constructor(local: LocalInstance, link: InjectorLink) {
    this.name = local.identity.name;
    this.#local = local;
    local.apiServer.onSpawn((child) => serveChild(child, link));
    local.member.onSpawn((child) => {
      this.#process = child;
      serveChild(child, link);
      this.#sendState();
    });
  }

  store(): KvClient | undefined {
    if (this.#local.member.pid === 0) return undefined;
    this.#kv ??= connectKvClient(this.#local.storeAccess);
    return this.#kv;
  }

  async kill(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.stop('SIGKILL')));
    this.#isFrozen = false;
    await this.close();
  }

  async stop(): Promise<void> {
    for (const child of this.#children.toReversed()) await child.stop();
    await this.close();
  }

  async start(): Promise<void> {
    for (const child of this.#children) child.start();
  }

  ready(): Promise<void> {
    const { apiUrl, apiAccess } = this.#local;
    return untilReady(`${apiUrl}/readyz`, AbortSignal.timeout(UP_LIMITS.readyMs), apiAccess());
  }

  setFrozen(isFrozen: boolean): void {
    if (isFrozen === this.#isFrozen) return;
    this.#isFrozen = isFrozen;
    for (const child of this.#children) child.kill(isFrozen ? 'SIGSTOP' : 'SIGCONT');
  }

  setDiskFull(isFull: boolean): void {
    this.#isDiskFull = isFull;
    this.#sendState();
  }

  async restore(path: string, bumpRevision: number): Promise<void> {
    const { identity } = this.#local;
    const { restoreSnapshot } = await import('../../server/archive/snapshot-restore.ts');
    await setAside(identity.dataDir);
    await restoreSnapshot(path, { ...identity, bumpRevision, dropAuth: false, skipHashCheck: false });
  }

  async serveUser(user: string): Promise<string> {
    const url = `http://127.0.0.1:${await freePorts(1)}`;
    this.#users.push({ user, url });
    this.#sendState();
    if (this.#local.member.pid !== 0 && !this.#isFrozen)
      await untilReady(`${url}/version`, AbortSignal.timeout(UP_LIMITS.readyMs));
    return url;
  }

  /** Closes the client of the store. The next one starts without a delay for reconnecting. */
  async close(): Promise<void> {
    const kv = this.#kv;
    this.#kv = undefined;
    await kv?.close();
  }

  get #children(): readonly SupervisedChild[] {
    return [this.#local.member, this.#local.apiServer];
  }

  #sendState(): void {
    if (this.#process !== undefined) sendState(this.#process, { isDiskFull: this.#isDiskFull, users: this.#users });
  }
}
