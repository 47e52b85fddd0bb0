/** Reviews and applies plans. */

import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { assert } from '../base/assert.ts';
import { messageOf } from '../base/error-message.ts';
import { createFailure, UsageError } from '../config/usage-error.ts';
import { lockDirectory } from '../io/node/lock.ts';
import { verify } from './checksum.ts';
import { describeFinding, describeStages } from './describe.ts';
import { editFile, Ledger } from './ledger.ts';
import { reservationOf } from './memory.ts';
import type { Choices, Plan, Print, SetupState, Step } from './model.ts';
import { RECORD_FILE, RUN_DIRECTORY } from './places.ts';
import { execute, runVisibly } from './program.ts';
import { killShims } from './shims.ts';
import { installKey } from './signing-key.ts';
import { TASKS } from './tasks.ts';

/** Errors: UsageError without systemd or root. */
export function assertCanManage(): void {
  if (!existsSync('/run/systemd/system'))
    throw new UsageError('keelson setup needs Linux with a running systemd; without it, see keelson server --help');
  if (process.getuid?.() !== 0) throw new UsageError('keelson setup needs root; run it with sudo');
}

/** Runs `work` while no other setup runs. Errors: UsageError, ExitError. */
export const withLedger = (work: (ledger: Ledger) => Promise<void>): Promise<void> =>
  withLock(RUN_DIRECTORY, () => work(new Ledger(RECORD_FILE)));

/** Runs `work` under the lock of a directory. Errors: UsageError, ExitError. */
export async function withLock<T>(directory: string, work: () => Promise<T>): Promise<T> {
  assertCanManage();
  process.umask(0o022);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const lock = await lockDirectory(directory).catch((cause) => {
    throw createFailure(`another keelson setup may be running, and should finish first (${messageOf(cause)})`, {
      cause,
    });
  });
  try {
    return await work();
  } finally {
    await lock.release();
  }
}

/** Prints the findings, and reports whether to apply the plan. Errors: UsageError if a check has failed. */
export function review(
  { findings, stages }: Plan,
  { isDryRun, print, unchanged = 'nothing was changed' }: { isDryRun: boolean; print: Print; unchanged?: string },
): boolean {
  for (const finding of findings) process.stderr.write(`${describeFinding(finding)}\n`);
  const failed = findings.filter(({ level }) => level !== 'warning');
  const names = [...new Set(failed.map(({ name }) => name))].join();
  const hint = failed.every(({ level }) => level === 'error')
    ? `; --ignore-preflight-errors ${names} continues anyway`
    : '';
  if (failed.length > 0) throw new UsageError(`the checks have failed, and ${unchanged}${hint}`);
  if (isDryRun) print(`${describeStages(stages)}\n\nThis was a dry run, and nothing was changed.`);
  return !isDryRun;
}

/** Returns what the record keeps of a request. */
export function choicesOf(state: SetupState): Choices {
  const { role, name, mirror, ignored, machineSettings, clusterSettings, versions, registration } = state.request;
  const installs = state.request.installs || state.facts.record.setup?.choices.installs === true;
  const reservedMib = reservationOf(state);
  return {
    role,
    name,
    installs,
    mirror,
    ignored,
    machineSettings,
    clusterSettings,
    versions,
    registration,
    isSchedulable: state.request.isSchedulable,
    reservedMib,
  };
}

export interface Dependencies {
  readonly ledger: Ledger;
  readonly print: Print;
  readonly state?: SetupState;
}

/** Takes a plan's steps. An update has several plans, so its stages have no numbers. Errors: ExitError. */
export async function apply({ stages }: Plan, dependencies: Dependencies): Promise<void> {
  for (const [i, { title, steps }] of stages.entries()) {
    dependencies.print(dependencies.state?.request.update ? title : `[${i + 1}/${stages.length}] ${title}`);
    for (const step of steps)
      await perform(step, dependencies).catch((cause) => {
        throw createFailure(`${messageOf(cause)}. Correct the cause, and repeat this command`, { cause });
      });
  }
}

/** Takes one step. Errors: ExitError. */
export async function perform(step: Step, dependencies: Dependencies): Promise<unknown> {
  const { ledger, print, state } = dependencies;
  switch (step.type) {
    case 'write':
      return ledger.write(step);
    case 'remove':
      return ledger.remove(step.path);
    case 'edit':
      return editFile(step);
    case 'verify':
      return verify(step);
    case 'optional':
      try {
        for (const each of step.steps) await perform(each, dependencies);
      } catch (error) {
        process.stderr.write(`  warning: ${messageOf(error)}; ${step.consequence}\n`);
      }
      return;
    case 'run':
      return execute(step.argv, step.journal);
    case 'keelson':
      return runVisibly(step, state?.credentials);
    case 'key':
      return installKey(step);
    case 'begin':
    case 'end':
      return ledger.mark(step.part, step.type);
    case 'kill-shims':
      return killShims(print);
    case 'task':
      assert(state !== undefined, 'an undo has no tasks');
      return TASKS[step.task].run({ ...state, ledger, print });
  }
}
