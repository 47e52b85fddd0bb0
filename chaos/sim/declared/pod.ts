import { Registry } from 'prom-client';
import { Cancellation } from '../../../base/cancel.ts';
import type { ArchiveSettings } from '../../../config/backup-options.ts';
import type { Declaration } from '../../../config/member/declared-options.ts';
import { memberOptions } from '../../../config/member/options.ts';
import { Settings } from '../../../config/settings.ts';
import type { Passwords } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { InitialMember, MemberConfig } from '../../../member/config.ts';
import type { Member } from '../../../member/member.ts';
import { type Run, superviseMember } from '../../../server/declared/supervisor.ts';
import type { Host } from '../../../server/host/host.ts';
import { withTimeout } from '../../../server/host/wait.ts';
import { type OpenMember, openMember } from '../../../server/member/open.ts';
import { PROCESS_LIMITS } from '../../../server/process/limits.ts';
import { createHost, type Placed } from '../life/host.ts';
import { Process } from '../life/process.ts';
import { createSimLogger, SIM_MEMBER_LIMITS } from '../life/runtime.ts';
import type { Site } from '../life/site.ts';
import { Volume } from '../life/storage.ts';

export const DATA_DIR = '/data';
const ARCHIVE: ArchiveSettings = { url: 'file:///archive', target: { type: 'file', path: '/archive' }, keys: [] };
const RESTART_MS = 1000;

/** bcrypt would take real time. */
const PLAIN_PASSWORDS: Passwords = {
  hash: async (password) => `hash of ${password}`,
  matches: async (password, hash) => hash === `hash of ${password}`,
};

/** What a chart gives to all its Pods. */
export interface PodTemplate {
  readonly rootPassword?: string | undefined;
  readonly hasArchive: boolean;
  /** Returns the current content of the ConfigMap. */
  readonly declaration: () => Declaration;
}

/** One ordinal of a StatefulSet: a volume, and a container that the kubelet restarts. */
export class Pod implements InitialMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly volume: Volume;
  /** The member, while it serves clients. */
  serving: (OpenMember & { readonly member: Member; readonly process: Process }) | undefined;
  /** The last reason to wait. */
  reason = '';
  /** Whether no node can run it. */
  isPending = false;
  volumesLost = 0;
  /** What the running member has last logged about its lost quorum. */
  #outage = '';
  readonly #site: Site;
  readonly #template: PodTemplate;
  #container: { readonly process: Process; readonly stopping: Cancellation } | undefined;
  #isWanted = false;
  #isForced = false;
  /** The declaration as its kubelet has last written it. */
  #mounted: Declaration;

  constructor(site: Site, ordinal: number, template: PodTemplate) {
    this.name = `s${ordinal}`;
    this.peerUrls = [`http://${this.name}:2380`];
    this.volume = new Volume(site.clock, site.prng);
    this.#site = site;
    this.#template = template;
    this.#mounted = { members: [] };
  }

  get exists(): boolean {
    return this.#isWanted;
  }

  /** What its log says about why it is not ready. */
  get advice(): string {
    if (this.#container === undefined || this.serving?.hasLeader()) return '';
    return this.serving === undefined ? this.reason : this.#outage;
  }

  /** Stops the container, and keeps the Pod from starting. */
  async unschedule(): Promise<void> {
    const existed = this.#isWanted;
    this.isPending = true;
    await this.delete();
    if (existed) this.create();
  }

  /** Restarts the container with `--force-new-cluster`, which only that start gets. */
  async restartForced(): Promise<void> {
    await this.delete();
    this.#isForced = true;
    this.create();
  }

  schedule(): void {
    this.isPending = false;
    this.syncDeclaration();
    this.#startContainer();
  }

  create(): void {
    if (this.#isWanted) return;
    this.#isWanted = true;
    this.syncDeclaration();
    this.#startContainer();
  }

  syncDeclaration(): void {
    this.#mounted = this.#template.declaration();
  }

  /** Sends SIGTERM, and SIGKILL after the time in which the real process must have stopped. */
  async delete(): Promise<void> {
    this.#isWanted = false;
    if (this.#container === undefined) return;
    const { process, stopping } = this.#container;
    stopping.abort();
    await withTimeout(this.#site.clock, PROCESS_LIMITS.stopMs, process.died, () => void process.kill());
  }

  cutPower(): void {
    this.#container?.process.kill();
    this.volume.cutPower();
  }

  /** Deletes the Pod and its volume. */
  async destroy(): Promise<void> {
    this.#isWanted = false;
    this.volumesLost++;
    this.cutPower();
    this.volume.disk.heal();
    await this.volume.removeTree(DATA_DIR);
  }

  #startContainer(): void {
    if (!this.#isWanted || this.isPending || this.#container !== undefined) return;
    const site = this.#site;
    const container = { process: new Process(site.clock), stopping: new Cancellation() };
    const { process } = container;
    this.#container = container;
    this.reason = '';
    process.onExit(() => {
      site.world.network.crash(this.name);
      this.#container = undefined;
      this.serving = undefined;
      site.clock.after(RESTART_MS, () => this.#startContainer());
    });
    const placed = { site, process, volume: this.volume, address: this.name, label: this.name, print: () => undefined };
    const exit = (failure: string | undefined): void => {
      if (failure !== undefined && !process.isOver) site.world.violations.push(`${this.name} exits: ${failure}`);
      process.kill();
    };
    sleep(process.clock, 1)
      .then(() => this.#run(placed, container.stopping))
      .then(exit, (error: Error) => exit(error.stack));
  }

  /** Runs `keelson member --declared-members`, and returns why it has ended by itself. */
  async #run(placed: Placed, signal: Cancellation): Promise<string | undefined> {
    const host = createHost(placed);
    const io = { ...(await host.openStorage()), passwords: PLAIN_PASSWORDS };
    const plain = createSimLogger(placed);
    const warn = (fields: unknown, message?: string): void => {
      if (message === 'the quorum is lost') this.#outage = (fields as { readonly reason: string }).reason;
      plain.warn(fields as object, message);
    };
    const logger = { ...plain, warn };
    const options = this.#options(host);
    const open = async (config: MemberConfig): Promise<Run> => {
      this.#outage = '';
      const opened = await openMember({ ...options, config }, { io, logger, registry: new Registry(), host });
      return {
        ...opened,
        serve: async () => {
          this.serving = { ...opened, process: placed.process };
        },
        close: () => {
          this.serving = undefined;
          return opened.close();
        },
      };
    };
    const ending = await superviseMember({
      config: options.config,
      backup: options.backup,
      io,
      host,
      logger,
      signal,
      open,
      rootPassword: this.#template.rootPassword,
      readDeclaration: () => this.#mounted,
      onWaiting: (reason) => {
        this.reason = reason;
      },
    });
    return ending?.reason;
  }

  #options({ files }: Host): ReturnType<typeof memberOptions> {
    const flags = {
      name: this.name,
      'data-dir': DATA_DIR,
      'initial-advertise-peer-urls': this.peerUrls.join(),
      'advertise-client-urls': `http://${this.name}:2379`,
      'heartbeat-interval': '200',
    };
    const options = memberOptions(Settings.of('member', flags).on(files));
    const limits = { ...options.config.limits, ...SIM_MEMBER_LIMITS, walAllocateStepBytes: 16 * 1024 };
    const config = {
      ...options.config,
      listenPeerAddresses: [`${this.name}:2380`],
      limits,
      forceNewCluster: this.#isForced,
    };
    this.#isForced = false;
    return { ...options, config, backup: this.#template.hasArchive ? ARCHIVE : undefined };
  }
}
