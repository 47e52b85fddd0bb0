import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { OperatorAction } from '../../../config/error-class.ts';
import { type MasterPaths, pathsOf } from '../../../server/master/state/directory.ts';
import { KEELSON } from '../../../test/kit/cluster.ts';
import type { Host } from '../../../test/kit/hosts.ts';
import type { Running } from '../../../test/kit/process.ts';
import { type Box, type CommandLine, READY, type Result, UNIT } from '../../life/lab.ts';
import { REMEDIES } from '../../life/operator.ts';

/** What the machines share. */
interface Shared {
  readonly folder: string;
  /** The file with the archive's key. */
  readonly keyFile: string;
  note(line: string): void;
}

/** A network namespace with real processes and files. Its disk keeps unsynced writes when it is powered off. */
export class ProcessBox implements Box {
  readonly name: string;
  readonly address: string;
  readonly paths: MasterPaths;
  readonly history = { isReplaced: false, isDamaged: false, isLeaving: false };
  flags: Box['flags'] = {};
  archiveUrl: string | undefined;
  isActive = false;
  isReady = false;
  output = '';
  exit: Result | undefined;
  readonly #host: Host;
  readonly #shared: Shared;
  readonly #home: string;
  readonly #processes = new Set<Running>();
  #boots = 0;

  constructor(host: Host, name: string, shared: Shared) {
    [this.name, this.address, this.#host, this.#shared] = [name, host.address, host, shared];
    this.#home = join(shared.folder, name);
    this.paths = pathsOf(join(this.#home, 'master'));
    mkdirSync(this.#home);
  }

  start(): void {
    if (this.isActive) return;
    [this.isActive, this.exit] = [true, undefined];
    void this.#supervise(this.#boots);
  }

  async powerOff(): Promise<void> {
    [this.isActive, this.isReady] = [false, false];
    this.#boots++;
    this.#signal('SIGKILL');
    await Promise.all([...this.#processes].map(({ exited }) => exited));
  }

  async remove(path: string): Promise<void> {
    rmSync(join(this.paths.root, path), { recursive: true, force: true });
  }

  erase(): Promise<void> {
    [this.output, this.exit] = ['', undefined];
    return this.remove('');
  }

  async copyPki(from: Box): Promise<void> {
    await this.remove('pki');
    cpSync(await from.savePki(), this.paths.pki, { recursive: true });
  }

  async writeFile(name: string, text: string): Promise<string> {
    writeFileSync(join(this.#home, name), text);
    return join(this.#home, name);
  }

  savePki(): Promise<string> {
    return this.#copy(this.paths.pki);
  }

  async takeImage(): Promise<(to?: Box) => Promise<void>> {
    const image = await this.#copy(this.paths.root);
    return (to = this) => to.remove('').then(() => cpSync(image, to.paths.root, { recursive: true }));
  }

  run([name, ...args]: CommandLine, { killAfterMs }: Parameters<Box['run']>[1] = {}): Promise<Result> {
    const archive = name.startsWith('backup ') && name !== 'backup now' ? this.#archive : [];
    const directory = archive.length === 0 || name === 'backup restore' ? [`--data-dir=${this.paths.root}`] : [];
    const command = this.#spawn([...name.split(' '), ...args, ...archive, ...directory]);
    if (killAfterMs !== undefined) setTimeout(() => command.stop('SIGKILL'), killAfterMs).unref();
    return resultOf(command);
  }

  get #archive(): readonly string[] {
    return this.archiveUrl ? [`--backup-url=${this.archiveUrl}`, `--backup-key-file=${this.#shared.keyFile}`] : [];
  }

  /** Freezes the processes meanwhile, so that the copy is of one moment. */
  async #copy(folder: string): Promise<string> {
    const copy = mkdtempSync(join(this.#home, 'copy-'));
    this.#signal('SIGSTOP');
    await this.#host.run('cp', ['-aT', folder, copy]).finally(() => this.#signal('SIGCONT'));
    return copy;
  }

  async #supervise(boot: number): Promise<void> {
    for (; boot === this.#boots; await pause(UNIT.restartMs)) {
      const own = { name: this.name, 'advertise-address': this.address, 'data-dir': this.paths.root, ...this.flags };
      const flags = Object.entries(own).map(([name, value]) => `--${name}=${value}`);
      const server = this.#spawn(['server', ...this.#archive, ...flags]);
      server.child.stdout?.on('data', (text) => {
        this.output += text;
        if (boot === this.#boots && server.output().includes(READY)) [this.isReady, this.exit] = [true, undefined];
      });
      const exit = await resultOf(server);
      if (boot !== this.#boots) return;
      this.#shared.note(`${this.name} exits with ${exit.code}: ${exit.message}`);
      [this.isReady, this.exit, this.isActive] = [false, exit, !UNIT.finalCodes.includes(exit.code)];
      if (!this.isActive) return;
    }
  }

  /** Each process leads a group, so that a signal reaches its children too. */
  #spawn(args: readonly string[]): Running {
    const running = this.#host.start('setsid', [process.execPath, KEELSON, ...args], { cwd: this.#home });
    this.#processes.add(running);
    running.child.once('exit', () => this.#processes.delete(running));
    return running;
  }

  #signal(signal: NodeJS.Signals): void {
    for (const { pid, child } of this.#processes) {
      child.kill(signal);
      try {
        process.kill(-pid, signal);
      } catch {
        // It has no group yet.
      }
    }
  }
}

/** Like a person, it reads the last line, and takes the first advice in it. */
async function resultOf(running: Running): Promise<Result> {
  const code = (await running.exited) ?? undefined;
  const message = code ? (running.errors().trimEnd().split('\n').at(-1) ?? '') : '';
  const [first] = Object.entries(REMEDIES)
    .map(([action, { words }]) => ({ action: action as OperatorAction, at: message.search(words) }))
    .filter(({ at }) => at >= 0)
    .sort((a, b) => a.at - b.at);
  return { code, output: running.output(), message, action: first?.action };
}
