import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { clientAt } from '../../kit/cluster.ts';
import type { Host } from '../../kit/hosts.ts';
import { output, type Running, type RunResult, readProc, run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { ADDRESSES, filesOf, type MachineName, VARIABLES } from './files.ts';

const BOOT = join(process.cwd(), 'test/conformance/machines/boot.sh');
const WANTS_REBOOT = 133;
const TIMEOUT_MS = 600_000;

/** What the machines of one test share. */
export interface Rack {
  /** The host with the bridge. */
  readonly outside: Host;
  readonly folder: string;
  /** The folder that machines see as /srv. */
  readonly shared: string;
  readonly cgroup: string;
}

/** A container with Debian, systemd and the user `admin`, who may use sudo. */
export class SystemdMachine {
  readonly name: MachineName;
  readonly address: string;
  readonly #rack: Rack;
  readonly #folder: string;
  #container: Running | undefined;
  #init = 0;
  #boots = 0;
  #layer: string | undefined;

  /** The disk starts with the files of `layer`. */
  constructor(name: MachineName, rack: Rack, layer?: string) {
    this.name = name;
    this.address = ADDRESSES[name];
    this.#rack = rack;
    this.#folder = join(rack.folder, name);
    this.#layer = layer;
  }

  /** The command that opens a shell of `admin`, until the machine stops. */
  get login(): readonly string[] {
    const enter = ['nsenter', '--all', `--target=${this.#init}`, 'env', '-i', ...VARIABLES];
    const variables = ['HOME=/home/admin', 'PATH=/usr/local/bin:/usr/bin', 'TERM=dumb'];
    const user = ['setpriv', '--reuid=admin', '--regid=admin', '--init-groups', 'env', '--chdir=/home/admin'];
    return [...enter, ...variables, ...user, 'bash'];
  }

  /** Runs a command line as `admin`. */
  attempt(command: string, input = ''): Promise<RunResult> {
    return run('env', [...this.login, '-ec', command], { input, timeoutMs: TIMEOUT_MS });
  }

  /** Returns the output of a command line that must succeed. */
  async type(command: string, input = ''): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(command, input);
    assert.equal(code, 0, `${this.name}$ ${command}\n${stdout}${stderr}`);
    return stdout;
  }

  /** Returns a file that the machine has written. */
  read(path: string): string {
    return readFileSync(join(this.#folder, 'upper', path), 'utf8');
  }

  /** Starts the machine, and resolves when it has its address. */
  async powerOn(): Promise<void> {
    this.#boots++;
    if (!existsSync(this.#folder)) await this.#createDisk();
    const { outside, shared } = this.#rack;
    const cgroup = join(this.#rack.cgroup, this.#port);
    await mkdir(cgroup);
    const script = 'echo $$ > "$0/cgroup.procs" && exec unshare --mount-proc --cgroup --pid --kill-child bash "$@"';
    const container = outside.start('sh', [
      '-c',
      script,
      cgroup,
      BOOT,
      clientAt('machines/root'),
      this.#folder,
      shared,
      this.#layer ?? '',
    ]);
    this.#container = container;
    const wait = { timeoutMs: 120_000, everyMs: 200, about: () => container.output() + container.errors() };
    this.#init = await eventually(`systemd on ${this.name}`, () => findInit(container.pid), wait);
    const mac = `02:00:00:00:00:${this.address.replace(/.*\./, '').padStart(2, '0')}`;
    await this.#ip(`link add ${this.#port} master hub up type veth peer name eth0 address ${mac} netns ${this.#init}`);
    await eventually(`the address of ${this.name}`, () => this.type('systemctl is-active link'), {
      ...wait,
      maxEveryMs: 1000,
    });
  }

  /** Cuts the power. The link goes first, so that no connection is closed. */
  async powerOff(): Promise<void> {
    await this.setLink('down');
    process.kill(this.#init, 'SIGKILL');
    await this.#container?.exited;
  }

  /** Deletes the disk of a machine that is off. Its next start is that of a new one with the files of `layer`. */
  erase(layer: string): Promise<void> {
    this.#layer = layer;
    return rm(this.#folder, { recursive: true, maxRetries: 10 });
  }

  /** Shuts down in order, and starts again. */
  async reboot(): Promise<void> {
    await this.attempt('sudo systemctl reboot');
    const code = await eventually('the shutdown', () => this.#container?.child.exitCode ?? undefined, {
      timeoutMs: TIMEOUT_MS,
    });
    assert.equal(code, WANTS_REBOOT);
    // The kernel may keep the old network namespace for a while.
    await this.#rack.outside.run('ip', ['link', 'delete', this.#port]);
    await this.powerOn();
  }

  /** Connects the machine to the bridge, or drops all its packets. */
  setLink(state: 'up' | 'down'): Promise<void> {
    return this.#ip(`link set ${this.#port} ${state === 'up' ? 'master hub' : 'nomaster'}`);
  }

  get #port(): string {
    return `${this.name}-${this.#boots}`;
  }

  async #ip(command: string): Promise<void> {
    await output(this.#rack.outside.run('ip', command.split(' ')));
  }

  async #createDisk(): Promise<void> {
    for (const name of ['work', 'containerd']) await mkdir(join(this.#folder, name), { recursive: true });
    for (const [path, text] of Object.entries(filesOf(this.name))) {
      await mkdir(join(this.#folder, 'upper', dirname(path)), { recursive: true });
      await writeFile(join(this.#folder, 'upper', path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
    }
    await output(run('chown', ['-R', `--reference=${clientAt('machines/root')}`, this.#folder]));
  }
}

function findInit(pid: number): number | undefined {
  if (readProc(pid, 'comm') === 'systemd\n') return pid;
  return (readProc(pid, `task/${pid}/children`).match(/\d+/g) ?? []).map(Number).map(findInit).find(Boolean);
}
