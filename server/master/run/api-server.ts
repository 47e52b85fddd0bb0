import { EventEmitter, once } from 'node:events';
import { StoreError } from '../../../base/store-error.ts';
import { VERSION } from '../../../base/version.ts';
import type { LogOptions } from '../../../config/member/log-options.ts';
import { ExitError } from '../../../config/usage-error.ts';
import { formatAddress } from '../../../io/node/address.ts';
import type { OpenMember } from '../../member/open.ts';
import { PROCESS_LIMITS } from '../../process/limits.ts';
import type { ChildExit } from '../../process/supervisor.ts';
import type { ReconcilerStatus } from '../reconciler/reconciler.ts';
import { ROLLOUT_LIMITS } from '../rollout/limits.ts';
import type { LocalSettings } from '../settings/local.ts';
import { repairFiles } from '../start/file-check.ts';
import type { ServerReadiness } from '../state/cluster.ts';
import { deriveApiServerSettings } from '../state/derived-settings.ts';
import { digestOf, readAuthorities } from '../state/keys/authorities.ts';
import { writeAdminKubeconfig } from '../state/keys/credentials.ts';
import { type Master, type OwnApiServer, updateRecord } from '../state/master.ts';
import type { Exits, PartName } from './part-metrics.ts';
import type { ApiServerChild, PreloadedApiServer, ServerReport } from './runtime.ts';

const HELD = 'keelson adopt --export has stopped the API servers; keelson adopt --finish starts them again';
const STARTING = 'it is starting';
const NO_EXITS: Exits = { count: 0, lastMs: 0, reason: '' };

interface Dependencies {
  readonly member: OpenMember;
  readonly log: LogOptions;
  readonly preloaded: PreloadedApiServer;
  /** The files of the settings hold the keys of the Secrets, so they are repaired before each process reads them. */
  readonly local: LocalSettings;
}

/** Starts and restarts a master's API server, and knows its state. */
export class MasterApiServer implements OwnApiServer {
  /** Resolves when the server has completed its start for the first time. */
  readonly ready: Promise<unknown>;
  readonly exits: Record<PartName, Exits> = { apiserver: NO_EXITS, controllers: NO_EXITS };
  digest: string;
  isUp = false;
  isProven = false;
  /** The state of the reconcilers in its process. */
  reconcilers: readonly ReconcilerStatus[] = [];
  readonly #master: Master;
  readonly #local: LocalSettings;
  readonly #child: ApiServerChild;
  readonly #events = new EventEmitter<{
    listening: [];
    ready: [];
    checked: [];
    healthy: [];
    rejected: [Error];
    down: [Error];
  }>();
  /** The port of the first process, which later ones keep even with --secure-port 0. */
  #port: number | undefined;
  /** Why the current process could not start. */
  #cause: string | undefined;
  #problem: string | undefined = STARTING;
  /** The readiness before a restart that is under way. */
  #before: ServerReadiness | undefined;
  /** Until then, a problem counts as the consequence of the last restart. */
  #watchUntilMs = Number.NEGATIVE_INFINITY;
  #lacksWorker = false;
  #isClosed = false;

  constructor(master: Master, { member, log, preloaded, local }: Dependencies) {
    const { machine } = master;
    [this.#master, this.#local] = [master, local];
    this.digest = digestOf(readAuthorities(machine));
    this.ready = once(this.#events, 'ready');
    this.#child = preloaded.supervise({
      member,
      assign: async () => {
        await local.repairFiles();
        const settings = deriveApiServerSettings(master.settings, master).with({ 'secure-port': this.#port }).toJSON();
        return {
          version: VERSION,
          settings,
          root: machine.root,
          record: master.record,
          log,
          member: member.id.toString(16),
        };
      },
      digestEncryption: () => local.digestEncryption(),
      onReport: (report) => this.#onReport(report),
      onExit: (exit) => this.#onExit(exit),
    });
  }

  get readiness(): ServerReadiness {
    const isWatched = this.#master.machine.clock.nowMs() < this.#watchUntilMs;
    // A change that keeps one worker from running must not reach the other masters.
    const problem = this.#problem ?? (isWatched && this.#lacksWorker ? 'a worker has exited' : undefined);
    return this.#before ?? { problem, isWorse: (isWatched && problem !== undefined) || undefined };
  }

  /** How long it keeps serving after it is asked to stop. */
  get delayMs(): number {
    return this.#master.settings.get('shutdown-delay-duration');
  }

  /** Starts the server, and resolves when it listens. Errors: ExitError if it rejects its settings, files or port. */
  async start(): Promise<void> {
    if (this.#isHeld) return this.#master.logger.warn({}, HELD);
    const listening = this.#waitFor('listening', 'rejected');
    this.#child.start();
    await listening;
  }

  async restart({ mustBeReady }: { readonly mustBeReady: boolean }): Promise<void> {
    const { clock } = this.#master.machine;
    // The reconciler `files` cannot run during a rollout's step. It reports damage that remains.
    await repairFiles(this.#master, this.#local).catch(() => undefined);
    // From here on, a failure is this caller's to handle, even if `start` is still waiting.
    this.#events.removeAllListeners('rejected');
    this.#before = this.readiness;
    try {
      const { replace } = this.#child;
      if (replace !== undefined && this.#problem === undefined) await replace({ mustBeReady });
      else await this.#restartProcess({ mustBeReady });
      this.#watchUntilMs = clock.nowMs() + (mustBeReady ? ROLLOUT_LIMITS.worseMs : 0);
    } catch (error) {
      throw this.#isClosed ? new StoreError('STOPPED') : error;
    } finally {
      this.#before = undefined;
    }
  }

  /** Drains and stops the server. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#events.emit('down', new StoreError('STOPPED'));
    await this.stop();
  }

  async stop(): Promise<void> {
    await this.#child.stop(this.delayMs + PROCESS_LIMITS.drainMs);
    [this.isUp, this.#problem, this.#cause] = [false, STARTING, undefined];
  }

  async #restartProcess({ mustBeReady }: { readonly mustBeReady: boolean }): Promise<void> {
    const { clock } = this.#master.machine;
    const within = (timeoutMs: number, event: 'checked' | 'healthy'): Promise<void> => {
      const late = () => new Error(`the API server is not ready after ${timeoutMs / 1000} s: ${this.#problem}`);
      return this.#waitFor(event, 'down').finally(clock.after(timeoutMs, () => this.#events.emit('down', late())));
    };
    await this.stop();
    if (this.#isClosed) throw new StoreError('STOPPED');
    if (this.#isHeld) throw new Error(HELD);
    const started = within(PROCESS_LIMITS.readyMs, 'checked');
    this.#child.start();
    await started;
    if (mustBeReady && this.#problem !== undefined) await within(ROLLOUT_LIMITS.readyMs, 'healthy');
  }

  get #isHeld(): boolean {
    return this.#master.record.adoption?.stage === 'stopped';
  }

  async #waitFor(success: 'listening' | 'checked' | 'healthy', failure: 'rejected' | 'down'): Promise<void> {
    const done = new AbortController();
    const [error] = await Promise.race([success, failure].map((name) => once(this.#events, name, done)));
    done.abort();
    if (error !== undefined) throw error;
  }

  #onReport(report: ServerReport): unknown {
    switch (report.type) {
      case 'listening':
        return this.#onListening(report);
      case 'ready':
        this.isProven = true;
        return this.#events.emit('ready');
      case 'health':
        [this.#problem, this.reconcilers] = [report.problem, report.reconcilers];
        this.#lacksWorker = report.lacksWorker === true;
        this.#events.emit('checked');
        return report.problem === undefined && this.#events.emit('healthy');
      case 'failed':
        this.#cause = report.message;
        this.#child.kill();
        return this.#events.emit('rejected', new ExitError(report.code, report.message, report));
      case 'workerExited': {
        const { worker, reason, againMs } = report;
        this.#master.logger.error(
          { worker: String(worker), reason, againMs },
          'a worker of the API server exited; restarting it',
        );
        return this.#countExit('apiserver', `worker ${worker}: ${reason}`);
      }
      case 'controllersExited':
        return this.#countExit('controllers', report.reason);
    }
  }

  async #onListening({ port, digest }: Extract<ServerReport, { type: 'listening' }>): Promise<void> {
    const { machine, record, logger } = this.#master;
    const apiUrl = `https://${formatAddress(record.address, port)}`;
    [this.isUp, this.#port, this.digest] = [true, port, digest];
    try {
      await updateRecord(this.#master, { apiUrl });
      await writeAdminKubeconfig(machine, apiUrl);
    } catch (err) {
      if (!this.#events.emit('rejected', err as Error)) logger.error({ err }, 'cannot write the kubeconfig');
    }
    this.#events.emit('listening');
  }

  #onExit({ how, againMs }: Pick<ChildExit, 'how' | 'againMs'>): void {
    const reason = this.#cause ?? how;
    [this.isUp, this.#problem, this.#cause] = [false, `it exited: ${reason}`, undefined];
    this.#countExit('apiserver', reason);
    this.#master.logger.error({ reason, againMs }, 'the API server exited; restarting it');
    this.#events.emit('down', new Error(`the API server exited: ${reason}`));
  }

  #countExit(part: PartName, reason: string): void {
    this.exits[part] = { count: this.exits[part].count + 1, lastMs: this.#master.machine.clock.wallMs(), reason };
  }
}
