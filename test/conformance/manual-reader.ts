import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Machine, WAIT } from '../kit/masters.ts';
import type { Running } from '../kit/process.ts';
import { assertAsShown, readManual, type Step, stepsOf, withConsent } from './doc-steps.ts';

const CONFIG = 'config.yaml';

/** What a reader does differently from the page. */
export interface Choices {
  /** Runs only the commands that match, so that a test can act between those of one section. */
  readonly only?: RegExp;
  /** Runs the commands on this machine, whichever their prompt names. */
  readonly on?: Machine;
  /** Runs only the commands with this prompt, such as `m1`. */
  readonly prompt?: string;
  /** Real values for the page's examples. */
  readonly replace?: Readonly<Record<string, string>>;
}

/**
 * Types the manual's commands into the machines that their prompts name: `m1$` is the first. The addresses `10.0.0.N`
 * become those of the test's network, and an abbreviated join token becomes the one that was printed last.
 * It also stands in for systemd, sudo and `setup master`: the unit's files are in each machine's working directory.
 */
export class ManualReader {
  readonly #machines: readonly Machine[];
  readonly #path: string;
  readonly #exports = new Map<Machine, string>();
  readonly #followed = new Set<string>();
  readonly #starting: { readonly machine: Machine; readonly step: Step }[] = [];
  readonly #standsIn: boolean;
  #token = '';

  /** `programs` comes first in PATH; see `linkPrograms`. With `hasSystem`, the machines have sudo and systemctl. */
  constructor(machines: readonly Machine[], programs: string, { hasSystem = false } = {}) {
    this.#standsIn = !hasSystem;
    this.#machines = machines;
    this.#path = `${programs}:${process.env['PATH']}`;
  }

  /** Writes the configuration file of a machine's unit. It keeps the default data directory. */
  async configure({ home }: Machine, settings: object): Promise<void> {
    await mkdir(home, { recursive: true });
    await writeFile(join(home, CONFIG), JSON.stringify(settings));
  }

  /** Starts a machine's unit without waiting for it. */
  startUnit(machine: Machine): void {
    const command = `keelson server --config-file ${CONFIG}`;
    machine.args = command.split(' ').slice(1);
    machine.server = machine.host.start(...this.#shell(machine, `exec ${command}`));
  }

  /**
   * Runs the commands of `PAGE#Heading`, asserts that they behave as shown, and returns their output. `keelson server`
   * keeps running as its machine's `server`; consecutive ones start together, and are ready before the next command.
   */
  async follow(place: string, { only = /^/, prompt, on, replace = {} }: Choices = {}): Promise<string> {
    const steps = stepsOf(readManual(place)).filter(
      ({ host, command }) => only.test(command) && (prompt ?? host) === host,
    );
    assert.ok(steps.length > 0, `${place} has no command that matches ${only}`);
    let printed = '';
    for (const step of steps) {
      const machine = on ?? this.#machineOf(step);
      const isServer = /^(?:sudo )?keelson server(?!.*--exit-when-ready)/.test(step.command);
      if (!isServer || step.command.includes('…')) printed += await this.#untilStarted();
      const command = this.#adapt(step, machine, replace);
      const verb = step.command.includes('keelson setup master')
        ? 'start'
        : /^sudo systemctl (start|stop) keelson-server$/.exec(step.command)?.[1];
      if (this.#standsIn && verb !== undefined) printed += await this.#control(machine, verb);
      else if (isServer) this.#start(machine, { ...step, command });
      else printed += await this.#run(machine, { ...step, command });
      this.#followed.add(step.command);
    }
    return printed + (await this.#untilStarted());
  }

  /** Starts the one selected command of `PAGE#Heading` as in another terminal, without waiting for it. */
  launch(place: string, { only = /^/, on, replace = {} }: Choices = {}): Running {
    const [step, second] = stepsOf(readManual(place)).filter(({ command }) => only.test(command));
    assert.ok(step && !second, `${place} must have one command that matches ${only}`);
    const machine = on ?? this.#machineOf(step);
    this.#followed.add(step.command);
    return machine.host.start(...this.#shell(machine, `exec ${this.#adapt(step, machine, replace)}`));
  }

  /** Runs a command that the page describes in words, and returns its output. It must succeed. */
  type(machine: Machine, command: string): Promise<string> {
    return this.#run(machine, { host: this.#nameOf(machine), command, shown: [] });
  }

  /** Returns the commands of a page or section that were not run. */
  skipped(place: string): readonly string[] {
    return stepsOf(readManual(place)).flatMap(({ command }) => (this.#followed.has(command) ? [] : [command]));
  }

  async #run(machine: Machine, step: Step): Promise<string> {
    const { code, stdout, stderr } = await machine.host.run(...this.#shell(machine, step.command));
    if (step.command.startsWith('export '))
      this.#exports.set(machine, `${this.#exports.get(machine) ?? ''}${step.command}\n`);
    return this.#check(step, stdout + stderr, code);
  }

  async #control(machine: Machine, verb: string): Promise<string> {
    await machine.server?.stop('SIGTERM', WAIT.timeoutMs);
    if (verb === 'stop') return '';
    this.startUnit(machine);
    return machine.untilReady();
  }

  #start(machine: Machine, step: Step): void {
    machine.args = step.command.replace(/^.*?keelson /, '').split(/[\s\\]+/);
    machine.server = machine.host.start(...this.#shell(machine, `exec ${step.command}`));
    this.#starting.push({ machine, step });
  }

  async #untilStarted(): Promise<string> {
    let printed = '';
    for (const { machine, step } of this.#starting.splice(0))
      printed += this.#check(step, await machine.untilReady(), 0);
    return printed;
  }

  #check(step: Step, printed: string, code: number | null): string {
    assertAsShown(step, printed, code);
    // On a terminal, a master prints the token in place of its file.
    const file = /--token-file (\/\S+)/.exec(printed)?.[1];
    this.#token = /keelson1\.\S+/.exec(file ? readFileSync(file, 'utf8') : printed)?.[0] ?? this.#token;
    return printed;
  }

  #shell(machine: Machine, command: string): Parameters<Machine['host']['run']> {
    const script = `hostname ${this.#nameOf(machine)}\n${this.#exports.get(machine) ?? ''}${command}`;
    const env = { ...machine.env, PATH: this.#path, HOME: machine.home };
    return ['unshare', ['--uts', 'bash', '-eo', 'pipefail', '-c', script], { cwd: machine.home, env, ...WAIT }];
  }

  #adapt({ command }: Step, { home }: Machine, replace: Choices['replace']): string {
    const config = existsSync(join(home, CONFIG)) ? CONFIG : 'none';
    const unit = {
      'sudo keelson ': `env KEELSON_CONFIG_FILE=${config} keelson `,
      'sudo ': '',
      '/var/lib/keelson': 'keelson-server',
      '/etc/keelson/': '',
    };
    return Object.entries({
      ...replace,
      ...(this.#standsIn && command.startsWith('sudo ') && unit),
      '10.0.0.': '192.0.2.',
    })
      .reduce((text, [example, real]) => text.replaceAll(example, real), withConsent(command))
      .replace(/keelson1\.\w*…/, this.#token);
  }

  #machineOf({ host }: Step): Machine {
    return this.#machines[Number(host.slice(1) || 1) - 1] ?? assert.fail(`no ${host}`);
  }

  #nameOf(machine: Machine): string {
    return `m${this.#machines.indexOf(machine) + 1}`;
  }
}
