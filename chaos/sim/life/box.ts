import { utf8Bytes } from '../../../base/bytes.ts';
import { Settings } from '../../../config/settings.ts';
import { createFailure, EXIT, ExitError } from '../../../config/usage-error.ts';
import { sleep } from '../../../io/timers.ts';
import type { Host } from '../../../server/host/host.ts';
import { withTimeout } from '../../../server/host/wait.ts';
import { masterPlacement } from '../../../server/master/run/run.ts';
import { type MasterPaths, machineAt, pathsOf } from '../../../server/master/state/directory.ts';
import { endingOf } from '../../../server/process/ending.ts';
import { PROCESS_LIMITS } from '../../../server/process/limits.ts';
import type { Ending } from '../../../server/process/shutdown.ts';
import { startComponents } from '../../../server/start.ts';
import { type Box, type CommandLine, READY, type Result, UNIT } from '../../life/lab.ts';
import type { ApiObserver } from './api-server.ts';
import { createHost, type Placed, ROOT } from './host.ts';
import { Process } from './process.ts';
import { PROGRAMS } from './programs.ts';
import { createRuntime, isBug } from './runtime.ts';
import type { Site } from './site.ts';
import { Volume } from './storage.ts';

/** The flags of every master. Long ticks and few controllers make a life cheaper, and change no protocol. */
const FLAGS = {
  'heartbeat-interval': '400',
  'election-timeout': '2000',
  controllers: 'namespace-defaults',
};

const KEY_FILE = '/etc/backup.key';
const KILLED: Result = { code: undefined, output: '', message: '' };

/** What the lab checks while a box runs. */
export interface BoxObserver {
  of(box: SimBox): ApiObserver;
  onExit(box: SimBox, exit: Result): void;
}

/** A simulated machine. */
export class SimBox implements Box {
  readonly name: string;
  readonly address: string;
  readonly paths: MasterPaths;
  readonly volume: Volume;
  readonly history = { isReplaced: false, isDamaged: false, isLeaving: false };
  flags: Box['flags'] = {};
  archiveUrl: string | undefined;
  /** How far its date is ahead of the others. */
  skewMs = 0;
  isActive = false;
  isReady = false;
  output = '';
  exit: Result | undefined;
  readonly #site: Site;
  readonly #observer: BoxObserver;
  /** The kernel, which is the parent of all its processes. */
  #system: Process;

  constructor(site: Site, { number, observer }: { readonly number: number; readonly observer: BoxObserver }) {
    [this.name, this.address] = [`m${number}`, `192.0.2.${number}`];
    [this.#site, this.#observer, this.#system] = [site, observer, new Process(site.clock)];
    this.volume = new Volume(site.clock, site.prng);
    this.volume.disk.place(KEY_FILE, utf8Bytes('ab'.repeat(32)));
    this.paths = pathsOf(ROOT, this.volume.files);
  }

  start(): void {
    if (this.isActive) return;
    [this.isActive, this.exit] = [true, undefined];
    void this.#supervise(this.#system);
  }

  async powerOff(): Promise<void> {
    if (this.isActive) this.#site.disturbedMs = this.#site.clock.nowMs();
    [this.isActive, this.isReady] = [false, false];
    this.#system.kill();
    this.#system = new Process(this.#site.clock);
    this.volume.cutPower();
  }

  remove(path: string): Promise<void> {
    return this.volume.removeTree(`${ROOT}/${path}`);
  }

  erase(): Promise<void> {
    [this.output, this.exit] = ['', undefined];
    return this.volume.removeTree(ROOT);
  }

  copyPki(from: Box): Promise<void> {
    return (from as SimBox).volume.copy(this.paths.pki)(this.volume);
  }

  async writeFile(name: string, text: string): Promise<string> {
    this.volume.disk.place(`/home/${name}`, utf8Bytes(text));
    return `/home/${name}`;
  }

  async savePki(): Promise<string> {
    await this.volume.copy(this.paths.pki, '/home/pki')(this.volume);
    return '/home/pki';
  }

  async takeImage(): Promise<(to?: Box) => Promise<void>> {
    const putBack = this.volume.copy(ROOT);
    return (to = this) => putBack((to as SimBox).volume);
  }

  async run([name, ...args]: CommandLine, { killAfterMs }: Parameters<Box['run']>[1] = {}): Promise<Result> {
    let output = '';
    const printLine = (line: string): void => {
      output += `${line}\n`;
      if (name !== 'status' && name !== 'kubeconfig') this.#site.note(() => `${this.name} ${name}: ${line}`);
    };
    const flag = (wanted: string) => args.find((arg) => `${arg}=`.startsWith(`--${wanted}=`))?.slice(wanted.length + 3);
    const result = await this.#spawn(printLine, async ({ process }, host) => {
      if (killAfterMs !== undefined) process.clock.after(killAfterMs, () => process.kill());
      await PROGRAMS[name]({
        machine: machineAt(host, ROOT),
        first: args[0] ?? '',
        flag,
        print: printLine,
        settings: this.#settings,
      });
    });
    return { ...result, output };
  }

  get #settings(): Settings {
    const own = { name: this.name, 'advertise-address': this.address, 'data-dir': ROOT };
    const archive = this.archiveUrl && { 'backup-url': this.archiveUrl, 'backup-key-file': KEY_FILE };
    const workers = { 'apiserver-workers': String(this.#site.world.plan.processes ?? 1) };
    return Settings.of('master', { ...FLAGS, ...workers, ...archive, ...own, ...this.flags }).on(this.volume.files);
  }

  async #supervise(system: Process): Promise<void> {
    const print = (text: string): void => {
      this.output += `${text}\n`;
      this.#site.note(() => `${this.name}: ${text.split('\n\n')[0]}`);
      if (text.includes(READY)) [this.isReady, this.exit] = [true, undefined];
    };
    for (; ; await sleep(system.clock, UNIT.restartMs)) {
      const exit = await this.#spawn(print, (...args) => this.#serve(...args));
      if (system.isOver) return;
      this.#site.note(() => `${this.name} exits with ${exit.code}: ${exit.message}`);
      [this.isReady, this.exit, this.isActive] = [false, exit, !UNIT.finalCodes.includes(exit.code)];
      this.#observer.onExit(this, exit);
      if (!this.isActive) return;
    }
  }

  async #serve(placed: Placed, host: Host): Promise<never> {
    placed.process.onExit(() => this.#site.world.network.crash(this.address));
    const runtime = createRuntime(placed, { host, observer: this.#observer.of(this) });
    const service = await startComponents(this.#settings, {
      placement: masterPlacement({ host, runtime, notices: [] }),
    }).catch((error: unknown) => {
      const { code, isTransient, message, action } = endingOf(error);
      throw code === EXIT.usage && isTransient ? createFailure(message, { action }) : error;
    });
    const { code, reason, action } = await (service.ended as Promise<Ending>);
    [this.isReady, this.#site.disturbedMs] = [false, host.clock.nowMs()];
    await withTimeout(host.clock, PROCESS_LIMITS.stopMs, service.stop(), () => undefined);
    throw new ExitError(code, reason, { action });
  }

  async #spawn(print: Placed['print'], main: (placed: Placed, host: Host) => Promise<unknown>): Promise<Result> {
    const site = this.#site;
    const process = new Process({ ...site.clock, wallMs: () => site.clock.wallMs() + this.skewMs });
    process.onExit(this.#system.onExit(() => process.kill()));
    const placed = { site, process, print, volume: this.volume, address: this.address, label: this.name };
    const ended = sleep(process.clock, 1)
      .then(() => main(placed, createHost(placed)))
      .then(
        (): Result => ({ ...KILLED, code: 0 }),
        (error: unknown) => {
          if (isBug(error) && !process.isOver) site.world.violations.push(`${this.name}: ${error.stack}`);
          return { ...KILLED, ...endingOf(error) };
        },
      );
    return (await Promise.race([process.died, ended]).finally(() => process.kill())) ?? KILLED;
  }
}
