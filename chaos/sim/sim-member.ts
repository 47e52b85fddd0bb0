import { utf8Text } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock, Disk, Network } from '../../io/interfaces.ts';
import { localClient } from '../../member/clients/local-client.ts';
import type { MemberConfig } from '../../member/config.ts';
import { type Member, startMember } from '../../member/member.ts';
import type { MemberIo } from '../../member/member-io.ts';
import type { MemberEvent } from '../../member/observer.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import type { SimClock } from './clock.ts';
import { SimDisk } from './disk.ts';
import type { SimNetwork } from './network.ts';

/** Scheduling a callback on this promise is cheaper than queueMicrotask(), which Node traces. */
const SETTLED = Promise.resolve();

/** The client interfaces in the member's process. */
export type MemberClient = ReturnType<typeof localClient>;

/** One run of a member's process: from its start to its crash. */
export interface MemberRun {
  readonly number: number;
  isOver: boolean;
  /** Whether a disk fault was injected, which allows the member to stop by itself. */
  isExcused: boolean;
  /** Settles when the process is gone. */
  readonly died: Promise<undefined>;
  member: Member | undefined;
  client: MemberClient | undefined;
  /** The clock of its process, once that has begun. */
  clock: Clock | undefined;
}

/** A run whose member is running. */
export type ActiveRun = MemberRun & {
  readonly member: Member;
  readonly client: MemberClient;
  readonly clock: Clock;
};

/** A process that starts and stops its member itself. */
export interface SimProcess {
  readonly machine: SimMember;
  readonly run: MemberRun;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly network: Network;
  readonly io: MemberIo;
  startMember(config: Partial<MemberConfig>): Promise<ActiveRun>;
}

export interface SimMemberOptions {
  readonly config: MemberConfig;
  readonly clock: SimClock;
  readonly network: SimNetwork;
  readonly prng: Prng;
  readonly onEvent: (member: SimMember, run: MemberRun, event: MemberEvent) => void;
  /** Called when its process starts, exits, pauses or resumes. */
  readonly onChange: (member: SimMember, type: 'up' | 'down' | 'pause' | 'resume') => void;
  /** Called when the member has started. */
  readonly onStarted: (member: SimMember, run: ActiveRun) => void;
  /** Called when the member could not start, although the simulator did not kill it. */
  readonly onStartFailed: (member: SimMember, run: MemberRun, error: unknown) => void;
}

/** The state that survives the end of a process. */
interface Storage {
  readonly disk: SimDisk;
  readonly backends: MemoryBackends;
}

/** A whole member on fake I/O interfaces: its disk outlives its processes. */
export class SimMember {
  readonly name: string;
  readonly #options: SimMemberOptions;
  #config: MemberConfig;
  #storage: Storage;
  /** The machine's storage before its disk was replaced by an empty one. */
  #takenOut: Storage | undefined;
  readonly #newStorage: () => Storage;
  readonly #prng: Prng;
  /** What its processes run instead of a bare member. */
  program: ((process: SimProcess) => Promise<void>) | undefined;
  /** Called with each event of its member. */
  onEvent: ((event: MemberEvent) => void) | undefined;
  /** How fast this machine's clock runs: 1 is true time. */
  clockRate = 1;
  /** The difference between its wall clock and true time. */
  wallOffsetMs = 0;
  /** How many times longer than usual its disk takes. */
  diskSlowness = 1;
  /** The free space that its file system reports, if any. */
  freeDiskBytes: number | undefined;
  /** Whether the disk has lost data that the member wrote. It may then refuse to start, and must be rebuilt. */
  isTainted = false;
  /**
   * A bit of the member's database has flipped, and the member has not taken another member's state yet: it cannot
   * start while no other member has one for it.
   */
  isRotten = false;
  /** Whether its database was ever damaged. A start may find the alarm or the mark even after the repair. */
  wasDamaged = false;
  /** Whether an operator has requested its removal, which may not have taken effect yet. */
  isLeaving = false;
  /** Whether the member has been removed. It never starts again. */
  isRetired = false;
  /** It had another disk for a while: the cluster may have been founded with either. */
  hasChangedDisks = false;
  /** Whether any run of the member has taken part in the cluster. */
  hasTakenPart = false;
  #isBackendFailing = false;
  #runs = 0;
  #run: MemberRun | undefined;
  #endRun: () => void = () => undefined;
  /** Calls that wait until a paused process continues; undefined while it runs. */
  #held: (() => void)[] | undefined;

  constructor(options: SimMemberOptions) {
    this.name = options.config.name;
    this.#options = options;
    this.#config = options.config;
    this.#prng = new Prng(options.prng.uint32());
    const latency = new Prng(options.prng.uint32());
    const diskRandom = new Prng(options.prng.uint32());
    this.#newStorage = () => ({
      disk: new SimDisk({
        prng: diskRandom,
        pause: (operation) => {
          if (operation !== 'sync' && latency.chance(0.7)) return undefined; // the page cache has space
          const usual = operation === 'sync' ? 0.2 + 3 * latency.unit() ** 4 : 0.05 * latency.unit();
          return this.#sleep(usual * this.diskSlowness);
        },
      }),
      backends: new MemoryBackends({ pause: () => this.#sleep((0.1 + latency.unit()) * this.diskSlowness) }),
    });
    this.#storage = this.#newStorage();
  }

  get config(): MemberConfig {
    return this.#config;
  }

  get disk(): SimDisk {
    return this.#storage.disk;
  }

  get #backends(): MemoryBackends {
    return this.#storage.backends;
  }

  /** Whether the member's disk was replaced by an empty one and not yet restored. */
  get isEmptied(): boolean {
    return this.#takenOut !== undefined;
  }

  /** Whether its disk dates from a bootstrap, so that the member has, or may have, participated in a cluster. */
  get hasFounded(): boolean {
    const record = this.disk.contentOf(`${this.#config.dataDir}/FOUNDING`);
    return record !== undefined && !/^incarnation 0$/m.test(utf8Text(record));
  }

  /** Whether its flags name the first members, itself among them. */
  get isFounder(): boolean {
    return this.#config.initialClusterState === 'new';
  }

  /**
   * Replaces the disk by an empty one while the machine is off. If this happens several times, the disk with the
   * cluster's data is kept.
   */
  emptyDisk(): void {
    if (this.#takenOut === undefined || this.hasFounded) this.#takenOut = this.#storage;
    this.#storage = this.#newStorage();
    this.hasChangedDisks = true;
  }

  /** Restores the original disk while the machine is off. Returns false if the empty disk's contents count by now. */
  putDiskBack(): boolean {
    const before = this.#takenOut;
    this.#takenOut = undefined;
    if (before === undefined || this.hasFounded) return false;
    this.#storage = before;
    this.healDisk();
    this.isTainted = false;
    return true;
  }

  /** Makes all writes to its database fail, or none. */
  failBackend(code: 'IO' | 'NO_SPACE' | 'CORRUPT' | undefined): void {
    this.#backends.fail(code);
    this.#isBackendFailing = code !== undefined;
  }

  /** Flips a bit in its database while it is off. Returns false if the database is empty. */
  rotBackend(prng: Prng): boolean {
    if (!this.isDown || this.#backends.rot(prng, () => true) === undefined) return false;
    this.isRotten = this.wasDamaged = true;
    return true;
  }

  /** Stops injecting faults into the disk, its file system and its database. */
  healDisk(): void {
    this.disk.heal();
    this.failBackend(undefined);
    this.diskSlowness = 1;
  }

  /** The current run, once its member takes part. */
  get running(): ActiveRun | undefined {
    const run = this.#run;
    return run?.member !== undefined && run.client !== undefined && !run.isOver ? (run as ActiveRun) : undefined;
  }

  get isDown(): boolean {
    return this.#run === undefined || this.#run.isOver;
  }

  get isPaused(): boolean {
    return this.#held !== undefined;
  }

  /** The current run, from the moment its process was started. */
  get run(): MemberRun | undefined {
    return this.#run;
  }

  /** Gives a member that has not joined yet the current list of members. */
  expect(peerUrls: readonly string[]): void {
    this.#config = {
      ...this.#config,
      initialCluster: peerUrls.map((url) => ({ name: new URL(url).hostname, peerUrls: [url] })),
    };
  }

  start(): void {
    if (!this.isDown || this.isRetired) return;
    this.#backends.crash(this.#prng); // the backends that the last process opened while it was dying
    this.#held = undefined;
    this.#options.network.setPaused(this.name, false);
    const died = new Promise<undefined>((resolve) => {
      this.#endRun = () => resolve(undefined);
    });
    const run: MemberRun = {
      number: ++this.#runs,
      isOver: false,
      isExcused: !this.disk.isSound || this.#isBackendFailing,
      died,
      member: undefined,
      client: undefined,
      clock: undefined,
    };
    this.#run = run;
    this.#options.onChange(this, 'up');
    void this.#begin(run);
  }

  /**
   * Kills the process, losing its backend's unsynced data. With `power`, the unsynced data of all its files is lost.
   */
  crash(how: 'process' | 'power'): void {
    const run = this.#run;
    if (run === undefined || run.isOver) return;
    run.isOver = true;
    this.#held = undefined;
    this.#options.onChange(this, 'down');
    this.#endRun();
    this.#options.network.crash(this.name);
    if (how === 'power') this.disk.crash();
    else this.disk.kill();
    this.#backends.crash(this.#prng);
  }

  /** Pauses the process (SIGSTOP). It receives nothing, but its clock keeps running. */
  pause(): void {
    if (this.isDown || this.isPaused) return;
    this.#held = [];
    this.#options.onChange(this, 'pause');
    this.#options.network.setPaused(this.name, true);
  }

  /** Resumes the process, which then receives everything that arrived during the pause. */
  resume(): void {
    const held = this.#held;
    if (held === undefined) return;
    this.#held = undefined;
    this.#options.onChange(this, 'resume');
    this.#options.network.setPaused(this.name, false);
    for (const run of held) run();
  }

  /** Settles once the process is not paused. */
  awake(): Promise<void> {
    return this.#held === undefined ? Promise.resolve() : new Promise((resolve) => this.#whenAwake(resolve));
  }

  /** Stops it as an operator would. */
  async stop(): Promise<void> {
    const run = this.#run;
    await this.running?.member.stop();
    if (run === this.#run) this.crash('process');
  }

  #whenAwake(run: () => void): void {
    if (this.#held === undefined) run();
    else this.#held.push(run);
  }

  #sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.#options.clock.after(durationMs, () => this.#whenAwake(resolve)));
  }

  async #begin(run: MemberRun): Promise<void> {
    const io = this.#io(run);
    const process: SimProcess = {
      machine: this,
      run,
      clock: io.clock,
      disk: io.disk,
      network: io.network,
      io,
      startMember: (config) => this.#startMember(run, { ...io, backends: this.#backends }, config),
    };
    try {
      await (this.program?.(process) ?? process.startMember({}));
    } catch (error) {
      if (!run.isOver) this.#options.onStartFailed(this, run, error);
    }
  }

  async #startMember(run: MemberRun, io: MemberIo, config: Partial<MemberConfig>): Promise<ActiveRun> {
    const member = await startMember({ ...this.#config, ...config }, io);
    if (run.isOver) throw new StoreError('STOPPED');
    run.member = member;
    run.client = localClient(member);
    this.hasTakenPart = true;
    this.#options.onStarted(this, run as ActiveRun);
    return run as ActiveRun;
  }

  /** Returns its own clock, which runs at `clockRate` from an arbitrary origin, like the time since boot. */
  #clock(run: MemberRun): Clock {
    const { clock } = this.#options;
    let startMs = clock.nowMs();
    let rate = this.clockRate;
    let bootMs = this.#prng.unit() * 1e6;
    const own: Clock = {
      nowMs: () => {
        const nowMs = bootMs + (clock.nowMs() - startMs) * rate;
        if (rate !== this.clockRate) [bootMs, startMs, rate] = [nowMs, clock.nowMs(), this.clockRate];
        return nowMs;
      },
      wallMs: () => clock.wallMs() + this.wallOffsetMs,
      after: (delayMs, fire) => {
        // A timer that came due during a pause can still be canceled by an earlier one.
        let isCanceled = false;
        const cancel = clock.after(delayMs / rate, () => {
          if (!run.isOver)
            this.#whenAwake(() => {
              if (!run.isOver && !isCanceled) fire();
            });
        });
        return () => {
          isCanceled = true;
          cancel();
        };
      },
      turn: () => new Promise((resolve) => own.after(0, resolve)),
    };
    return own;
  }

  #io(run: MemberRun): MemberIo {
    const { network, onEvent } = this.#options;
    const clock = this.#clock(run);
    run.clock = clock;
    return {
      clock,
      random: new Prng(this.#prng.uint32()),
      disk: this.disk.mount(),
      freeDiskBytes: async () => this.freeDiskBytes,
      network: network.hostNamed(this.name),
      backends: this.#backends,
      soon: (run) => void SETTLED.then(run),
      observer: {
        report: (event) => {
          if (run.isOver) return;
          onEvent(this, run, event);
          this.onEvent?.(event);
        },
      },
    };
  }
}
