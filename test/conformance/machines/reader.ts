import assert from 'node:assert/strict';
import { eventually } from '../../kit/wait.ts';
import { assertAsShown, readManual, type Step, stepsOf, withConsent } from '../doc-steps.ts';
import { WAIT } from './application.ts';
import { inContainer } from './package.ts';
import type { Machines } from './rack.ts';

/** What a reader does differently from the page. */
interface Choices {
  readonly only?: RegExp;
  /** Other machines for the page's examples, in prompts and commands. */
  readonly names?: Readonly<Record<string, string>>;
}

/** Types the manual's commands into the machines that their prompts name. */
export class Reader {
  /** The standard output of all commands. */
  transcript = '';
  readonly #machines: Machines;
  readonly #credentials: string;

  constructor(machines: Machines, credentials: string) {
    this.#machines = machines;
    this.#credentials = credentials;
  }

  /** Runs the commands of `PAGE` or `PAGE#Heading`. */
  async follow(place: string, { only = /^/, names = {} }: Choices = {}): Promise<void> {
    const text = readManual(place).replace(/\b[mn]\d\b/g, (name) => names[name] ?? name);
    const steps = stepsOf(text).filter(({ command }) => only.test(command));
    assert.ok(steps.length > 0, `${place} has no command that matches ${only}`);
    for (const step of steps) await this.type(step);
  }

  /** Runs one command, and asserts that it behaves as shown. A mere check is repeated until it does. */
  async type(step: Step): Promise<void> {
    const command = withConsent(step.command)
      .replace(/AWS_ACCESS_KEY_ID=.*AWS_REGION=\S+/, this.#credentials)
      .replace(
        /(keelson[\w-]+)\.\w+…/,
        (_, kind) => this.transcript.match(new RegExp(`${kind}\\.\\S+`, 'g'))?.at(-1) ?? '',
      );
    const attempt = () => this.#attempt({ ...step, command });
    // Each status costs the masters a second of CPU time.
    if (command.includes('keelson status')) await eventually(command, attempt, { ...WAIT, everyMs: 4000 });
    else await (command.includes('wget') ? eventually(command, attempt, WAIT) : attempt());
  }

  #attempt(step: Step): Promise<unknown> {
    const [, files, target] = /^scp (.*) (\w+):$/.exec(step.command) ?? [];
    if (files !== undefined && target !== undefined) return this.#copy(files, [step.host, target]);
    const named = this.#machines.all.filter(({ name }) => step.host === 'all' || step.host === name);
    return Promise.all(
      named.map(async (machine) => {
        const { code, stderr, ...result } = await machine.attempt(inContainer(step.command, machine.name));
        // On a terminal, setup prints the output of this command by itself.
        const isShown = step.shown.some((line) => line.includes('--join'));
        const advised = isShown ? /add machines, run: (.*)/.exec(result.stdout)?.[1] : undefined;
        const stdout = result.stdout + (advised === undefined ? '' : await machine.type(advised));
        assertAsShown(step, stdout + stderr, code);
        this.transcript += stdout;
      }),
    );
  }

  /** The machines have no SSH. */
  async #copy(files: string, [from, to]: readonly [string, string]): Promise<void> {
    const packed = await this.#machines.get(from).type(`tar -c ${files} | base64`);
    await this.#machines.get(to).type('base64 -d | tar -x', packed);
  }
}
