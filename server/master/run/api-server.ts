import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import type { Duplex } from 'node:stream';
import { VERSION } from '../../../base/version.ts';
import type { LogOptions } from '../../../config/member/log-options.ts';
import type { Settings } from '../../../config/settings.ts';
import { ExitError } from '../../../config/usage-error.ts';
import { formatAddress } from '../../../io/node/address.ts';
import { serveStore } from '../../master-process/store-link/server.ts';
import type { RunningMember } from '../../member/run.ts';
import { causeOf } from '../../process/ending.ts';
import { HeadStart } from '../../process/head-start.ts';
import { PROCESS_LIMITS } from '../../process/limits.ts';
import { MemoryMonitor } from '../../process/memory-monitor.ts';
import { FIRST_PIPE, HEARTBEAT, killIfHung, spawnPart } from '../../process/part-process.ts';
import { type ChildExit, SupervisedChild } from '../../process/supervisor.ts';
import type { LocalSettings } from '../settings/local.ts';
import { type Master, updateRecord } from '../start/voter.ts';
import { deriveApiServerSettings } from '../state/derived-settings.ts';
import { digestOf, readAuthorities } from '../state/keys/authorities.ts';
import { writeAdminKubeconfig } from '../state/keys/credentials.ts';
import type { Exits, PartName } from './part-metrics.ts';
import type { Assignment, MemberState, Report } from './runtime.ts';

const SCRIPT = new URL('../../master-process/apiserver-main.js', import.meta.url);
const HELD = 'keelson adopt --export has stopped the API servers; keelson adopt --finish starts them again';
const NO_EXITS: Exits = { count: 0, lastMs: 0, reason: '' };

/** The process is served the member's `kv`. */
interface Dependencies extends Pick<RunningMember, 'id' | 'kv' | 'followSilence'> {
  readonly log: LogOptions;
  readonly processes: HeadStart;
  /** The files of the settings hold the keys of the Secrets, so they are repaired before each process reads them. */
  readonly local: Pick<LocalSettings, 'repairFiles' | 'digestEncryption'>;
}

/** Creates the API server's process, which waits for its settings. */
export const preloadApiServer = (): HeadStart => new HeadStart(() => spawnPart(SCRIPT, { pipes: 1 }));

/** Supervises the process of a master's API server. */
export class MasterApiServer {
  /** Resolves when the server is ready for the first time. */
  readonly ready: Promise<unknown>;
  readonly exits: Record<PartName, Exits> = { apiserver: NO_EXITS, controllers: NO_EXITS };
  readonly #master: Master;
  readonly #child: SupervisedChild;
  readonly #events = new EventEmitter<{ listening: []; ready: []; rejected: [Error]; down: [Error] }>();
  readonly #memory = new MemoryMonitor();
  #settings: Settings;
  #digest: string;
  /** The port of the first process, which later ones keep even with --secure-port 0. */
  #port: number | undefined;
  /** What is known of the current process. */
  #run: { isListening?: true; cause?: string } = {};
  #isClosed = false;

  constructor(master: Master, dependencies: Dependencies) {
    this.#master = master;
    this.#settings = master.settings;
    this.#digest = digestOf(readAuthorities(master.paths));
    this.ready = once(this.#events, 'ready');
    this.#child = new SupervisedChild({
      spawn: () => dependencies.processes.take(),
      onExit: (exit) => this.#onExit(exit),
    });
    this.#child.onSpawn((child) => this.#connect(child, dependencies));
  }

  /** The digest of the shared keys with which it last started. */
  get digest(): string {
    return this.#digest;
  }

  /** Whether a process runs and listens. */
  get isUp(): boolean {
    return this.#child.pid !== 0 && this.#run.isListening === true;
  }

  /** How long it keeps serving after it is asked to stop. */
  get delayMs(): number {
    return this.#settings.get('shutdown-delay-duration');
  }

  /** Starts the server, and resolves when it listens. Errors: ExitError if it rejects its settings, files or port. */
  async start(): Promise<void> {
    if (this.#isHeld) return this.#master.logger.warn({}, HELD);
    const listening = this.#waitFor('listening', 'rejected');
    this.#child.start();
    await listening;
  }

  /**
   * Drains the server, starts it with `settings` and the keys on disk, and resolves when it is ready. Calls must not
   * overlap. Errors: the cause, if it exits or is not ready in time. It is then still retried with these settings.
   */
  async restart(settings: Settings = this.#settings): Promise<void> {
    // From here on, a failure is this caller's to handle, even if `start` is still waiting.
    this.#events.removeAllListeners('rejected');
    await this.stop();
    if (this.#isClosed) throw new Error('the master is stopping');
    this.#settings = settings;
    if (this.#isHeld) throw new Error(HELD);
    const { readyMs } = PROCESS_LIMITS;
    const late = new Error(`the API server is not ready after ${readyMs / 1000} s`);
    const timer = setTimeout(() => this.#events.emit('down', late), readyMs);
    const ready = this.#waitFor('ready', 'down');
    this.#child.start();
    await ready.finally(() => clearTimeout(timer));
  }

  /** Drains and stops the server. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#events.emit('down', new Error('the master is stopping'));
    await this.stop();
  }

  /** Drains and stops the server until the next `restart`. */
  stop(): Promise<void> {
    return this.#child.stop('SIGTERM', this.delayMs + PROCESS_LIMITS.drainMs);
  }

  get #isHeld(): boolean {
    return this.#master.record.adoption?.stage === 'stopped';
  }

  async #waitFor(success: 'listening' | 'ready', failure: 'rejected' | 'down'): Promise<void> {
    const done = new AbortController();
    const [error] = await Promise.race([success, failure].map((name) => once(this.#events, name, done)));
    done.abort();
    if (error !== undefined) throw error;
  }

  #connect(child: ChildProcess, { id, kv, followSilence, local, log }: Dependencies): void {
    const { paths, record } = this.#master;
    const settings = deriveApiServerSettings(this.#settings, this.#master).with({ 'secure-port': this.#port });
    this.#run = {};
    serveStore(kv, child.stdio[FIRST_PIPE] as Duplex);
    killIfHung(child, () => {
      this.#run.cause = 'it stopped responding';
    });
    let silent: readonly string[] = [];
    const sendState = (): void =>
      void child.send(
        {
          memberBytes: this.#memory.measure().sizeBytes,
          silent,
          encryptionDigest: local.digestEncryption(),
        } satisfies MemberState,
        () => undefined,
      );
    const assign = (): void => {
      if (this.#child.pid !== child.pid) return;
      const assignment = { version: VERSION, settings: settings.toJSON(), paths, record, log, member: id.toString(16) };
      child.send(assignment satisfies Assignment, () => undefined);
      followSilence((peers) => {
        silent = peers;
        sendState();
      });
    };
    const handle = (report: Report): unknown => this.#child.pid === child.pid && this.#onReport(report);
    const assigned = local
      .repairFiles()
      .then(assign, (error: unknown) => handle({ type: 'failed', ...causeOf(error) }));
    // In order, so that the kubeconfig exists when the server counts as ready.
    let handled: Promise<unknown> = assigned;
    child.on('message', (report: Report | typeof HEARTBEAT) => {
      if (report === HEARTBEAT) void assigned.then(sendState);
      else handled = handled.then(() => handle(report));
    });
  }

  #onReport(report: Report): unknown {
    switch (report.type) {
      case 'listening':
        return this.#onListening(report);
      case 'ready':
        return this.#events.emit('ready');
      case 'failed':
        this.#run.cause = report.message;
        this.#child.kill();
        return this.#events.emit('rejected', new ExitError(report.code, report.message, report));
      case 'controllersExited':
        return this.#countExit('controllers', report.reason);
    }
  }

  async #onListening({ port, digest }: Extract<Report, { type: 'listening' }>): Promise<void> {
    const { paths, record, logger } = this.#master;
    const apiUrl = `https://${formatAddress(record.address, port)}`;
    this.#run.isListening = true;
    this.#port = port;
    this.#digest = digest;
    try {
      await updateRecord(this.#master, { apiUrl });
      await writeAdminKubeconfig(paths, apiUrl);
    } catch (err) {
      if (!this.#events.emit('rejected', err as Error)) logger.error({ err }, 'cannot write the kubeconfig');
    }
    this.#events.emit('listening');
  }

  #onExit({ how, againMs }: ChildExit): void {
    const reason = this.#run.cause ?? how;
    this.#run = {};
    this.#countExit('apiserver', reason);
    this.#master.logger.error({ reason, againMs }, 'the API server exited; restarting it');
    this.#events.emit('down', new Error(`the API server exited: ${reason}`));
  }

  #countExit(part: PartName, reason: string): void {
    this.exits[part] = { count: this.exits[part].count + 1, lastMs: Date.now(), reason };
  }
}
