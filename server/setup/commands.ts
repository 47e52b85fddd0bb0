import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { hostname } from 'node:os';
import { assert } from '../../base/assert.ts';
import { messageOf } from '../../base/error-message.ts';
import { readText } from '../../config/files.ts';
import type { Given } from '../../config/flag.ts';
import { createFailure, UsageError } from '../../config/usage-error.ts';
import { lockDirectory } from '../../io/node/lock.ts';
import { generateToken } from '../master/membership/preshared-token.ts';
import { readRecord } from '../master/state/directory.ts';
import { areControllersPaused } from './await-node.ts';
import { describeFinding, describeStages } from './describe.ts';
import { inspectMachine } from './inspect.ts';
import { findLacks, installSteps } from './install.ts';
import { createJoinCommands, describeJoinCommands, MASTER } from './join-commands.ts';
import { Ledger } from './ledger.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Facts, Plan, Request, Restore, Role, Say, Situation, Step } from './model.ts';
import { DATA_DIRECTORY, FILES, RECORD_FILE, RUN_DIRECTORY } from './places.ts';
import { planSetup } from './plan.ts';
import { execute, runVisibly } from './program.ts';
import { readRequest } from './request.ts';
import { idOf, isRestored, planRestore, trialOf } from './restore.ts';
import { surveyCluster } from './survey.ts';
import { TASKS } from './tasks.ts';
import { planUndo } from './undo.ts';

/** Turns this machine into a master or a worker. Errors: UsageError before anything is written; ExitError. */
export function setUp(role: Role, given: Given, say: Say): Promise<void> {
  return withLedger(async (ledger) => {
    const earlier = ledger.record.setup;
    const defaultName = readRecord(MASTER)?.name ?? hostname().toLowerCase();
    const request = await readRequest(role, given, { earlier: earlier?.choices, defaultName, read: readSecret });
    say('Checking this machine');
    if (request.restore === undefined) await setUpMachine(request, { ledger, say });
    else await restoreAndSetUp(request.restore, request, { ledger, say });
    if (role === 'master' && !request.isDryRun && (await areControllersPaused()))
      say("\nThe controllers are paused. When you have acted on the restore's plan, run keelson controllers resume.");
  });
}

async function restoreAndSetUp(restore: Restore, request: Request, { ledger, say }: Means): Promise<void> {
  const facts = await inspectMachine(ledger.record, request);
  if (!isRestored(restore, facts)) {
    const situation = await situationOf(request, facts, say);
    const [plan, means] = [planRestore(restore, situation), { ledger, say, situation }];
    if (request.isDryRun) await perform(trialOf(restore, situation), means);
    if (!review(plan, { isDryRun: request.isDryRun, say })) return;
    await ledger.noteRestore(idOf(restore));
    await apply(plan, means);
    // Without a master, the setup would create an empty cluster.
    if (readRecord(MASTER)?.state !== 'member') throw createFailure('the restore was stopped; repeat this command');
    say('\nSetting up the restored master');
  }
  // The first start has stored the shared settings.
  await setUpMachine({ ...request, restore: undefined, clusterSettings: {} }, { ledger, say });
}

async function setUpMachine(request: Request, { ledger, say }: Means): Promise<void> {
  const facts = await inspectMachine(ledger.record, request);
  const situation = await situationOf(request, facts, say);
  const { cluster } = situation;
  say(`  ${request.name} at ${cluster.address}, with Kubernetes ${cluster.release}`);
  const plan = planSetup(situation);
  if (!request.installs && plan.findings.some(({ name, level }) => name === 'Programs' && level === 'error'))
    say(
      describeStages([
        { title: '--install would take these steps', steps: installSteps(situation, findLacks(situation)) },
      ]),
    );
  if (!review(plan, { isDryRun: request.isDryRun, say })) return;

  const earlier = ledger.record.setup;
  const { role, name, mirror, ignored, machineSettings, clusterSettings } = request;
  const installs = request.installs || earlier?.choices.installs === true;
  const choices = { role, name, installs, mirror, ignored, machineSettings, clusterSettings };
  const setup = {
    choices,
    cluster,
    hadContainerd: earlier?.hadContainerd ?? facts.activeUnits.includes('containerd'),
  };
  await ledger.note({ ...setup, isComplete: false });
  await apply(plan, { ledger, say, situation });
  await ledger.note({ ...setup, choices: { ...choices, clusterSettings: {} }, isComplete: true });
  if (role === 'worker' || request.join !== undefined) return;
  if ('backup-url' in clusterSettings)
    say(`\nKeep a copy of ${FILES.backupKey} outside the cluster. No restore works without it.`);
  say(`\n${describeJoinCommands(await createJoinCommands(choices))}`);
}

async function situationOf(request: Request, facts: Facts, say: Say): Promise<Situation> {
  const fresh = { token: generateToken(MASTER.random), backupKey: randomBytes(32).toString('base64') };
  return { request, facts, fresh, ...(await surveyCluster(request, facts, say)) };
}

/** Prints the commands for further machines. Errors: UsageError, ExitError. */
export async function printJoinCommands(print: (data: unknown, text: string) => void): Promise<void> {
  assertCanManage();
  const choices = new Ledger(RECORD_FILE).record.setup?.choices;
  if (choices?.role !== 'master')
    throw new UsageError('run this on a master of keelson setup; on other masters, use keelson token create');
  const commands = await createJoinCommands(choices);
  print(commands, describeJoinCommands(commands));
}

/** Undoes the setup, and keeps the data. Errors: UsageError before anything is changed; ExitError. */
export function undo({ isDryRun, say }: { readonly isDryRun: boolean; readonly say: Say }): Promise<void> {
  return withLedger(async (ledger) => {
    const { setup } = ledger.record;
    if (setup === undefined) return say('There is nothing to undo.');
    const facts = await inspectMachine(ledger.record, setup.choices);
    const plan = planUndo(facts);
    if (!review(plan, { isDryRun, say })) return;
    await ledger.note({ ...setup, isComplete: false });
    await apply(plan, { ledger, say });
    await ledger.note(undefined);
    const { name, role } = setup.choices;
    const hasData = role === 'master' && facts.master !== 'none';
    say("\nThe setup is undone. A reboot also removes the Pod network's interfaces and packet filters.");
    if (hasData)
      say(
        `The data stays in ${DATA_DIRECTORY}. Unless the master was removed, sudo keelson setup master starts it again.`,
      );
    if (hasData || facts.isNode)
      say('If this machine is still in its cluster and should leave it for good, run on a remaining master:');
    if (hasData) say(`  sudo keelson cluster remove ${name}`);
    if (facts.isNode) say(`  kubectl delete node ${name}`);
  });
}

function assertCanManage(): void {
  if (!existsSync('/run/systemd/system'))
    throw new UsageError('keelson setup needs Linux with a running systemd; without it, see keelson server --help');
  if (process.getuid?.() !== 0) throw new UsageError('keelson setup needs root; run it with sudo');
}

async function withLedger(work: (ledger: Ledger) => Promise<void>): Promise<void> {
  assertCanManage();
  process.umask(0o022);
  await mkdir(RUN_DIRECTORY, { recursive: true, mode: 0o700 });
  const lock = await lockDirectory(RUN_DIRECTORY).catch((cause) => {
    throw createFailure(`another keelson setup may be running: ${messageOf(cause)}`, { cause });
  });
  try {
    await work(new Ledger(RECORD_FILE));
  } finally {
    await lock.release();
  }
}

async function readSecret(path: string, flag: string): Promise<string> {
  if (path !== '-') return readText(path, flag);
  if (process.stdin.isTTY) process.stderr.write(`Enter the contents of ${flag}, and then Ctrl-D:\n`);
  let text = '';
  for await (const part of process.stdin.setEncoding('utf8')) {
    text += part;
    if (text.length > SETUP_LIMITS.inputChars) throw new UsageError(`${flag}: the input is too long`);
  }
  return text;
}

/** Prints the findings, and reports whether to apply the plan. Errors: UsageError if a check has failed. */
function review(
  { findings, stages }: Plan,
  { isDryRun, say }: { readonly isDryRun: boolean; readonly say: Say },
): boolean {
  for (const finding of findings) process.stderr.write(`${describeFinding(finding)}\n`);
  const failed = findings.filter(({ level }) => level !== 'warning');
  const names = [...new Set(failed.map(({ name }) => name))].join();
  const hint = failed.every(({ level }) => level === 'error')
    ? `; --ignore-preflight-errors ${names} continues anyway`
    : '';
  if (failed.length > 0) throw new UsageError(`the checks have failed, and nothing was changed${hint}`);
  if (isDryRun) say(`${describeStages(stages)}\n\nThis was a dry run, and nothing was changed.`);
  return !isDryRun;
}

interface Means {
  readonly ledger: Ledger;
  readonly say: Say;
  readonly situation?: Situation;
}

async function apply({ stages }: Plan, means: Means): Promise<void> {
  for (const [i, { title, steps }] of stages.entries()) {
    means.say(`[${i + 1}/${stages.length}] ${title}`);
    for (const step of steps)
      await perform(step, means).catch((cause) => {
        throw createFailure(`${messageOf(cause)}. Correct the cause, and repeat this command`, { cause });
      });
  }
}

function perform(step: Step, { ledger, say, situation }: Means): Promise<unknown> {
  switch (step.type) {
    case 'write':
      return ledger.write(step);
    case 'remove':
      return ledger.remove(step.path);
    case 'run':
      return execute(step.argv, step.journal);
    case 'keelson':
      return runVisibly(step, situation?.credentials);
    case 'task':
      assert(situation !== undefined, 'an undo has no tasks');
      return TASKS[step.task].run({ ...situation, ledger, say });
  }
}
