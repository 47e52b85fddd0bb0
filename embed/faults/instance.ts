import { readFile } from 'node:fs/promises';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { apiInterceptor, type InterceptorHooks } from '../../fault-injection/api-interceptor.ts';
import { type Instance, setAside } from '../../fault-injection/control-plane.ts';
import { etcdInterceptor } from '../../fault-injection/etcd-interceptor.ts';
import { INJECT_LIMITS } from '../../fault-injection/limits.ts';
import type { InjectorLink } from '../../fault-injection/link.ts';
import { restoreIo } from '../../history/archive/member-io.ts';
import type { Clock } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { freeDiskBytes } from '../../io/node/free-space.ts';
import { restoreEtcdFile } from '../../member/start/restore-etcd-file.ts';
import type { RunningMember } from '../../server/member/run.ts';
import { forRestore, restoreConfigOf } from '../initial-state.ts';
import { EmbeddedMachine, type MachineOptions, type Running } from '../machine.ts';
import { innerUrlOf, memoryOfMember } from '../member.ts';
import { Gate } from './gate.ts';
import type { CuttableNetwork } from './network.ts';

export interface InstanceParts {
  readonly network: CuttableNetwork;
  readonly link: InjectorLink;
  readonly hooks: InterceptorHooks;
  /** Called when the balancer should, or should not, prefer this instance. */
  readonly onReady: (isReady: boolean) => void;
}

/**
 * A machine in this process that can be killed and frozen. Its servers listen on private ports behind gates, and its
 * timers and peer connections pass through this class.
 */
export class EmbeddedInstance implements Instance {
  readonly name: string;
  readonly machine: EmbeddedMachine;
  readonly #options: MachineOptions;
  readonly #parts: InstanceParts;
  /** The public etcd URL of each user. */
  readonly #users = new Map<string, string>();
  #sockets = 0;
  #gates: Gate[] = [];
  #member: RunningMember | undefined;
  #frozen: { readonly deferred: (() => void)[]; readonly reconnect: () => void } | undefined;
  #isDiskFull = false;

  constructor(options: MachineOptions, parts: InstanceParts) {
    const { place, world } = options;
    this.name = place.name;
    this.#options = options;
    this.#parts = parts;
    const { clock, storeClock = nodeClock } = world.serverIo;
    this.machine = new EmbeddedMachine({
      ...options,
      network: parts.network.of(place.name),
      world: {
        ...world,
        storeIo: {
          ...world.storeIo,
          clock: this.#freezable(world.storeIo.clock ?? nodeClock),
          soon: (run) => void setImmediate(() => this.#unlessFrozen(run)),
          freeDiskBytes: (path) => this.#freeDiskBytes(path),
        },
        serverIo: {
          ...world.serverIo,
          clock: this.#freezable(clock ?? world.clock),
          storeClock: this.#freezable(storeClock),
          staysPaused: parts.hooks.staysPaused,
          interceptor: apiInterceptor(parts.link, parts.hooks),
        },
      },
      front: {
        open: (running) => this.#open(running),
        close: (how) => this.#close(how),
      },
    });
  }

  store(): KvClient | undefined {
    return this.#member?.kv;
  }

  kill(): Promise<void> {
    return this.machine.crash();
  }

  stop(): Promise<void> {
    return this.machine.stop();
  }

  async start(): Promise<void> {
    await this.machine.launch();
    this.ready().catch(() => undefined); // reported to callers that wait for it
  }

  async ready(): Promise<void> {
    await this.machine.ready();
    this.#parts.onReady(this.machine.isRunning && this.#frozen === undefined);
  }

  setFrozen(isFrozen: boolean): void {
    const frozen = this.#frozen;
    if (isFrozen === (frozen !== undefined) || this.#member === undefined) return;
    this.#parts.onReady(!isFrozen);
    if (frozen === undefined) {
      this.#frozen = { deferred: [], reconnect: this.#parts.network.part([this.name], this.#options.names) };
      return;
    }
    this.#frozen = undefined;
    // As in Node after SIGCONT, overdue timers run before input is read.
    for (const run of frozen.deferred) run();
    frozen.reconnect();
    for (const gate of this.#gates) gate.pump();
  }

  setDiskFull(isFull: boolean): void {
    this.#isDiskFull = isFull;
  }

  async restore(file: string, bumpRevision: number): Promise<void> {
    const { place, names } = this.#options;
    const path = place.memory === undefined ? file : '/backup.db';
    if (place.memory === undefined) await setAside(place.dataDir);
    else place.memory = memoryOfMember();
    await place.memory?.disk.writeFileAtomically(path, await readFile(file));
    const options = { bumpRevision, dropAuth: false, skipHashCheck: false };
    await restoreEtcdFile(
      restoreConfigOf(place, names),
      { ...restoreIo(), ...(place.memory && forRestore(place.memory)), freeDiskBytes: (at) => this.#freeDiskBytes(at) },
      { ...options, path },
    );
  }

  async serveUser(user: string): Promise<string> {
    const { clientUrl } = this.machine;
    const url = clientUrl.startsWith('unix:')
      ? `${clientUrl}.${++this.#sockets}`
      : `http://127.0.0.1:${await freePorts(1)}`;
    await this.machine.between(async () => {
      this.#users.set(user, url);
      if (this.#member !== undefined) await this.#openUser(this.#member, user, url);
    });
    return url;
  }

  async #open({ member, server }: Running): Promise<void> {
    this.#member = member;
    await this.#openGate(this.machine.url, server.url);
    await this.#openGate(this.machine.clientUrl, member.clientUrls[0] ?? '');
    for (const [user, url] of this.#users) await this.#openUser(member, user, url);
  }

  async #openUser(member: RunningMember, user: string, url: string): Promise<void> {
    await this.#openGate(url, await member.serveAlso(innerUrlOf(url), etcdInterceptor(this.#parts.link, user)));
  }

  async #openGate(url: string, innerUrl: string): Promise<void> {
    const gate = new Gate(innerUrl, () => this.#frozen !== undefined);
    this.#gates.push(gate);
    await gate.open(url);
  }

  #close(how: 'clean' | 'crash'): void {
    for (const gate of this.#gates) how === 'crash' ? gate.reset() : gate.close();
    this.setFrozen(false);
    this.#gates = [];
    this.#member = undefined;
    this.#parts.onReady(false);
  }

  async #freeDiskBytes(path: string): Promise<number | undefined> {
    if (this.#isDiskFull) return INJECT_LIMITS.fullDiskBytes;
    return this.#options.place.memory === undefined ? freeDiskBytes(path) : undefined;
  }

  /** Returns a clock whose timers wait while the instance is frozen. Its time goes on. */
  #freezable(clock: Clock): Clock {
    return {
      nowMs: () => clock.nowMs(),
      wallMs: () => clock.wallMs(),
      turn: () => clock.turn().then(() => new Promise((resolve) => this.#unlessFrozen(resolve))),
      after: (delayMs, fire) => {
        let isCancelled = false;
        const cancel = clock.after(delayMs, () => this.#unlessFrozen(() => isCancelled || fire()));
        return () => {
          isCancelled = true;
          cancel();
        };
      },
    };
  }

  #unlessFrozen(run: () => void): void {
    if (this.#frozen === undefined) run();
    else this.#frozen.deferred.push(run);
  }
}
