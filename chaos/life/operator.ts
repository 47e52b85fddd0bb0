/** The operator who repairs a cluster, and does only what `keelson status` and the masters' last messages advise. */

import type { OperatorAction } from '../../config/error-class.ts';
import { sleep } from '../../io/timers.ts';
import { STATUS_LIMITS } from '../../server/master/status/limits.ts';
import { restartBalancer } from './balancers.ts';
import { recover, restore } from './disasters.ts';
import { setFull } from './faults.ts';
import { giveUp, giveUpAtRestore } from './kms.ts';
import type { Box, CommandLine, Result } from './lab.ts';
import { accepting, type Life, type Status } from './life.ts';
import { joinBox, rebuild } from './membership.ts';
import { findPrinted } from './printed.ts';

/** How long a problem may last before the operator acts, and before the next remedy is tried. */
const REMEDY_DELAY_MS = { first: 4000, next: 25_000 };
const GIVE_UP_MS = 360_000;

interface Remedy {
  /** What an advice must say for a person to take this action. */
  readonly words: RegExp;
  /** `box` is the master that the advice concerns, or else the one that has printed it. */
  perform(life: Life, box: Box, advice: string): Promise<unknown>;
}

/** Returns the remedy that runs the command which begins with `start`, exactly as the advice prints it. */
function printed(
  start: string,
  perform: (life: Life, box: Box, line: CommandLine) => Promise<unknown> = (life, _, line) => life.run(line),
): Remedy {
  return {
    words: new RegExp(`keelson ${start}`),
    perform: (life, box, advice) => perform(life, box, findPrinted(advice, start)),
  };
}

/** Returns a function that runs `line` in place of the manual's form of that command. */
const replacing =
  (life: Life, line: CommandLine): Life['run'] =>
  (usual, options) =>
    life.run(usual[0] === line[0] ? [...line, ...usual.slice(1)] : usual, options);

export const REMEDIES: Readonly<Record<OperatorAction, Remedy>> = {
  remove: printed('cluster remove', (life, box, line) => {
    box.history.isLeaving = true;
    return life.run(line);
  }),
  rebuild: printed('cluster rebuild', async (life, box, line) =>
    follow(life, box, await rebuild(box, replacing(life, line))),
  ),
  rejoin: { words: /away and|join again|token create|new token|another directory/, perform: joinBox },
  'replace-pki': {
    words: /pki\/ of another master|copy it from another master/,
    perform: async (life, box) => {
      const other = life.masters.find((each) => each !== box && !each.history.isDamaged && !each.history.isLeaving);
      if (other === undefined) return REMEDIES.restore.perform(life, box, '');
      await box.powerOff();
      await box.copyPki(other);
      return box.start();
    },
  },
  recover: printed('cluster recover', (life, _, line) => recover(life, replacing(life, line))),
  restore: { words: /restore a backup/, perform: (life, box) => restore(life, { box, run: life.run }) },
  resume: printed('cluster resume', async (life, _, line) => {
    const { masters } = life;
    for (const box of masters) await box.powerOff();
    for (const on of masters) await accepting(life.run)(line, { on });
    for (const box of masters) box.start();
  }),
  'stop-other-generation': {
    words: /stop all masters of the other/,
    perform: async (life, _, advice) => {
      await Promise.all(life.lab.boxes.filter(({ history }) => history.isReplaced).map((box) => box.powerOff()));
      if (advice.includes('restart each balancer')) restartBalancer(life);
    },
  },
  'remove-timeline': printed('backup remove'),
  'forget-archive': printed('backup forget', async (life, _, line) => {
    // The command also gives up an archive that is only late.
    const isRead = async (): Promise<boolean> => (await life.status())?.notChecked.length === 0;
    if (life.hasLostArchive && !(await life.until(30_000, isRead))) await life.run(line);
  }),
  'finish-rotation': printed('certs rotate --ca --finish', (life, _, line) => accepting(life.run)(line)),
  'rotate-cas': printed('certs rotate --ca'),
  'rotate-certificates': printed('certs rotate', (life, on, line) => life.run(line, { on })),
  'finish-upgrade': printed('upgrade --to'),
  'resume-controllers': printed('controllers resume'),
  'back-up': printed('backup now'),
  'repair-kms': { words: /KMS plugin/, perform: async ({ lab }) => lab.kms?.faults.clear() },
  'give-up': printed('secrets give-up', (life, on, line) => giveUp(life, on, { line })),
  'give-up-at-restore': { words: /add --give-up-lost-keys/, perform: giveUpAtRestore },
  restart: { words: /restart it/, perform: (_, box) => box.powerOff().then(() => box.start()) },
  start: {
    words: /start it|start and connect|finish its join/,
    perform: async (_, box) => box.isActive || box.start(),
  },
};

/** Ends the faults, and follows advice until the status is clean and lists all wanted masters. Returns that status. */
export async function repair(life: Life): Promise<Status | undefined> {
  const { lab } = life;
  lab.heal({ disturbsSteps: false });
  const seen = new Map<string, { atMs: number; attempts: number }>();
  let advice: readonly Advised[] = [];
  for (const untilMs = lab.clock.nowMs() + GIVE_UP_MS; lab.clock.nowMs() < untilMs; await sleep(lab.clock, 2000)) {
    // A restore and a recovery end with the advice to join the other masters.
    for (const box of life.wanted) {
      if (box.history.isReplaced) await joinBox(life, box);
      else if (!box.isActive && box.exit?.action === undefined) box.start();
    }
    await life.until(5000, () => [...life.wanted].every(({ isReady, exit }) => isReady || exit?.action));
    const host = life.prng.pick(life.hosts);
    const status = await life.status(host);
    if (status !== undefined && isClean(life, status)) return status;
    advice = collectAdvice(life, { host, status });
    lab.note(`problems: ${advice.map(({ text }) => text).join(' | ')}`);
    if (status?.problems.some(({ kind }) => kind === 'no-space')) await setFull(life, { isFull: false });
    // An exit of a part, and another cluster's write to the archive, count for ten minutes.
    if (status?.problems.some(({ kind }) => kind === 'part-restarting' || kind === 'backup-failing'))
      await lab.skip(STATUS_LIMITS.recentExitSeconds * 1000);
    if (status !== undefined) await removeStrayTimeline(life, status);
    if (status !== undefined) await removeDifferingFlag(life, status);
    for (const key of seen.keys()) if (!advice.some((each) => each.key === key)) seen.delete(key);
    // A slow remedy must not keep the others from being tried.
    const attemptsOf = ({ key }: Advised): number => seen.get(key)?.attempts ?? 0;
    for (const { key, box, text, actions } of advice.toSorted((a, b) => attemptsOf(a) - attemptsOf(b))) {
      const known = seen.get(key) ?? { atMs: lab.clock.nowMs() + REMEDY_DELAY_MS.first, attempts: 0 };
      seen.set(key, known);
      if (lab.clock.nowMs() < known.atMs || actions.length === 0) continue;
      await follow(life, box, { message: text, action: actions[Math.min(known.attempts++, actions.length - 1)] });
      known.atMs = lab.clock.nowMs() + REMEDY_DELAY_MS.next;
      break;
    }
  }
  return void lab.fail(`there is no way out: ${advice.map(({ text }) => text).join(' | ') || 'nothing is advised'}`);
}

/** Old masters with earlier disks may begin a timeline before they stop. It has no generation that the status names. */
async function removeStrayTimeline(life: Life, { problems, backup }: Status): Promise<void> {
  const isAdvised = problems.length > 0 && problems.every(({ remedy }) => remedy.includes('delete that timeline'));
  if (isAdvised && backup !== undefined) await life.run(['backup remove', `--timeline=${backup.timeline + 1}`]);
}

/** A resumed generation keeps some settings of its successor, from which a founder's flag may differ. */
async function removeDifferingFlag(life: Life, { problems }: Status): Promise<void> {
  const advised = problems.map(({ remedy }) => /remove --(\S+) on (\S+) and restart it/.exec(remedy));
  const [, flag = '', name] = (advised.includes(null) ? undefined : advised[0]) ?? [];
  const box = life.masters.find((each) => each.name === name && flag in each.flags);
  if (box === undefined) return;
  life.lab.note(`the operator removes --${flag} on ${box.name}`);
  box.flags = Object.fromEntries(Object.entries(box.flags).filter(([each]) => each !== flag));
  await REMEDIES.restart.perform(life, box, '');
}

interface Advised {
  readonly key: string;
  readonly box: Box;
  readonly text: string;
  readonly actions: readonly OperatorAction[];
}

/** A master's own message says more than the status, so it comes first. */
function collectAdvice(
  life: Life,
  { host, status }: { readonly host: Box; readonly status: Status | undefined },
): readonly Advised[] {
  const ofExits = [...life.wanted].flatMap((box) => {
    const { message, action } = box.exit ?? {};
    return message === undefined
      ? []
      : { key: `${box.name} ${action}`, box, text: `${box.name} exits: ${message}`, actions: action ? [action] : [] };
  });
  const ofStatus = (status?.problems ?? []).flatMap(({ kind, master, problem, remedy, actions = [] }) => {
    const box = master === undefined ? host : life.lab.boxes.find(({ name }) => name === master);
    return {
      key: `${kind} ${master} ${actions}`,
      box: box ?? host,
      text: `${problem}: ${remedy}`,
      actions: box ? actions : [],
    };
  });
  // A master that is cut off does not learn of its removal, but the operator has requested it.
  const ofRemovals = life.masters
    .filter(({ name, history }) => history.isLeaving && status?.members.every((member) => member.name !== name))
    .map((box): Advised => ({ key: box.name, box, text: `${box.name} must join again`, actions: ['rejoin'] }));
  return [...ofExits, ...ofRemovals, ...ofStatus];
}

async function follow(life: Life, box: Box, { message, action }: Pick<Result, 'message' | 'action'>): Promise<void> {
  if (action === undefined) return;
  life.lab.note(`the operator follows the advice "${action}" for ${box.name}`);
  if (!REMEDIES[action].words.test(message)) life.lab.fail(`the action ${action} is not what this says: ${message}`);
  await REMEDIES[action].perform(life, box, message);
}

const isClean = ({ wanted }: Life, { problems, notChecked, members }: Status): boolean =>
  problems.length === 0 &&
  notChecked.length === 0 &&
  [...wanted].every(({ name, history }) => !history.isReplaced && members.some((member) => member.name === name));
