/** What an operator does in a life. */

import { ALL_GATES } from '../../apiserver/scheme/gates.ts';
import { RELEASES, type Release } from '../../apiserver/scheme/releases.ts';
import { gateProblems } from '../../config/apiserver/kube-gates.ts';
import { readIntactCopy } from '../../server/master/state/settings/copy.ts';
import { releaseIn } from '../../server/master/state/settings/release.ts';
import { issue, revokeAdmin, revokeUser, withdraw } from './credentials.ts';
import { awaitArchive, recover, restore, restoreSnapshot, resume } from './disasters.ts';
import { rotateSecrets } from './encryption.ts';
import { moveArchive, restoreWithoutArchive } from './episodes/archives.ts';
import { divergeKms, loseKeys, restoreUnreadable } from './episodes/kms.ts';
import { returnOldMasters } from './episodes/old-masters.ts';
import { recoverMinority, tryRestore } from './episodes/second-cluster.ts';
import type { Episode } from './episodes/sides.ts';
import { useWrongMachine } from './episodes/wrong-machine.ts';
import { rotateKms } from './kms.ts';
import type { Box, Result } from './lab.ts';
import { type Life, type Promises, RETENTION, succeeds } from './life.ts';
import { joinBox, rebuild } from './membership.ts';
import { rescueVolume } from './volumes.ts';

/**
 * Reports whether it was completed, as opposed to rejected, interrupted or left with nothing to do. `run` runs its main
 * command, which it may interrupt or run twice.
 */
type Procedure = (life: Life, run: Life['run']) => Promise<boolean>;

/** The procedures that may overlap each other. */
export const CHANGES = {
  join: async (life) => {
    const spare = life.lab.boxes.slice(0, -1).find((box) => !life.wanted.has(box) || box.history.isReplaced);
    const box = spare ?? life.prng.pick([...life.wanted]);
    if (spare === undefined && (await remove(life, box, life.run)).code !== 0) return false;
    const hasBegun = await joinBox(life, box);
    return (await life.until(20_000, () => box.isReady)) && hasBegun;
  },
  remove: (life, run) => succeeds(remove(life, life.prng.pick(life.hosts), run)),
  rebuild: async (life, run) => {
    const box = life.masters.find(({ isActive }) => !isActive) ?? life.prng.pick(life.hosts);
    const { code } = await rebuild(box, run);
    // The cluster may change much before the master joins again.
    if (life.masters.length > 1 && life.prng.chance(0.4)) {
      await box.powerOff();
      return false;
    }
    return (await life.until(20_000, () => box.isReady)) && code === 0;
  },
  settings: (life, run) => life.prng.pick([setRetention, setRetention, setUnusable, setGate])(life, run),
  upgrade: (life, run) => changeRelease(life, run, +1),
  downgrade: (life, run) => changeRelease(life, run, -1),
  'rotate-certificates': (_, run) => succeeds(run(['certs rotate'])),
  'rotate-cas': rotateCas,
  'finish-rotation': async (life, run) => {
    const old = (await life.status())?.rotationStep === undefined ? await issue(life) : undefined;
    const isBegun = old !== undefined && (await rotateCas(life, life.run));
    const { code } = await run(['certs rotate', '--ca', '--finish', '--allow-lockout', TIMEOUT]);
    if (code === 0 && isBegun) withdraw(life, old);
    return code === 0 && isBegun;
  },
  'rotate-secrets': rotateSecrets,
  'rotate-kms': rotateKms,
  revoke: async (life, run) => {
    const isRevoked = await life.prng.pick([revokeUser, revokeUser, revokeAdmin])(life, run);
    const id = /\.([0-9a-f]{8})\./.exec(life.prng.pick(life.hosts).flags['token'] ?? '')?.[1];
    if (id !== undefined) await life.run(['token delete', id]);
    return isRevoked;
  },
  'rescue-volume': rescueVolume,
  prune: async (life, run) => {
    await life.run(['backup now', TIMEOUT]);
    return succeeds(run(['backup prune', '--keep-all=1s', '--keep-daily=0', '--keep-monthly=0', '--allow-data-loss']));
  },
} satisfies Record<string, Procedure>;

/** The procedures that switch all masters off, and so interrupt all others. The life fails if no successor starts. */
export const DISASTERS = {
  restore: async (life, run) => {
    if (life.prng.chance(0.3) && (await rescueVolume(life))) await awaitArchive(life);
    if (life.prng.chance(0.25)) await restoreSnapshot(life, run);
    else await restore(life, { box: life.prng.pick(life.lab.boxes.slice(0, life.wanted.size)), run });
    return true;
  },
  recover,
  resume: async (life, run) => {
    const change: Procedure = life.prng.pick([
      CHANGES.revoke,
      CHANGES['finish-rotation'],
      CHANGES['rotate-cas'],
      CHANGES['rotate-secrets'],
      setRetention,
    ]);
    await resume(life, { run, meanwhile: () => change(life, life.run) });
    return true;
  },
} satisfies Record<string, Procedure>;

const episode =
  (play: Episode): Procedure =>
  async (life) => {
    const { controls } = life.lab;
    if (controls === undefined) life.lab.note('only the simulator plays this episode');
    else await play(life, controls);
    return controls !== undefined;
  };

/** The procedures that begin with a healthy cluster, inject their own faults, and are followed by a repair. */
export const EPISODES = {
  'trial-restore': episode(tryRestore),
  'recover-minority': episode(recoverMinority),
  'old-masters-return': episode(returnOldMasters),
  'kms-differs': episode(divergeKms),
  'kms-lost': episode(loseKeys),
  'kms-restore': episode(restoreUnreadable),
  'wrong-machine': episode(useWrongMachine),
  'move-archive': episode(moveArchive),
  'restore-without-archive': episode(restoreWithoutArchive),
} satisfies Record<string, Procedure>;

export const PROCEDURES: Readonly<Record<ProcedureName, Procedure>> = { ...CHANGES, ...DISASTERS, ...EPISODES };
export type ProcedureName = keyof typeof CHANGES | keyof typeof DISASTERS | keyof typeof EPISODES;
export const PROCEDURE_NAMES = Object.keys(PROCEDURES) as readonly ProcedureName[];

/** In the simulator, the API server of the box whose name follows cannot start with this value of `UNUSABLE.setting`. */
export const UNUSABLE = { setting: 'coredns-image', prefix: 'fails-on-' } as const;

const TIMEOUT = '--timeout=45s';

async function remove(life: Life, box: Box, run: Life['run']): Promise<Result> {
  const wasLeaving = box.history.isLeaving;
  box.history.isLeaving = life.masters.length > 1 || wasLeaving;
  const findId = async () => (await life.status())?.members.find(({ name }) => name === box.name)?.id;
  const id = await findId();
  const result = await run(['cluster remove', box.name]);
  if (result.code === 0 && id !== undefined && !(await life.until(40_000, async () => (await findId()) !== id)))
    life.lab.fail(`${box.name} was reported as removed, but is a member`);
  return result;
}

async function setRetention(life: Life, run: Life['run']): Promise<boolean> {
  const value = life.prng.chance(0.8) ? `${life.nextNumber()}h` : '';
  const earlier = life.promises.retentions;
  const add = (promises: Promises): Promises => ({ ...promises, retentions: [...promises.retentions, value] });
  [life.promises, life.archived.promises] = [add(life.promises), add(life.archived.promises)];
  const isAlone = changing.get(life) !== true;
  changing.set(life, true);
  const { code } = await run(value === '' ? ['config unset', RETENTION] : ['config set', `${RETENTION}=${value}`]);
  const { retentions } = life.promises;
  if (!isAlone || retentions.length > earlier.length + 1) return code === 0;
  changing.delete(life);
  if (code === 0) life.promises = { ...life.promises, retentions: [value] };
  return code === 0;
}

/** The lives in which another change of the retention may still take effect. */
const changing = new WeakMap<Life, true>();

const setUnusable: Procedure = (life, run) =>
  succeeds(run(['config set', `${UNUSABLE.setting}=${UNUSABLE.prefix}${life.prng.pick(life.hosts).name}`]));

/** Sets a gate that the previous release does not know, so that it fits neither a downgrade nor an earlier point. */
async function setGate(life: Life, run: Life['run']): Promise<boolean> {
  const release = releaseOf(life);
  const fits = (name: string, at: Release | undefined): boolean =>
    at !== undefined && gateProblems(at, new Map([[name, false]])).length === 0;
  const gate = [...ALL_GATES.keys()].find(
    (name) => fits(name, release) && !fits(name, RELEASES[RELEASES.indexOf(release) - 1]),
  );
  return succeeds(run(['config set', `feature-gates=${gate}=false`]));
}

const releaseOf = ({ hosts, prng }: Life): Release =>
  releaseIn(readIntactCopy(prng.pick(hosts).paths)?.settings?.values ?? {});

async function changeRelease(life: Life, run: Life['run'], distance: number): Promise<boolean> {
  const to = RELEASES[RELEASES.indexOf(releaseOf(life)) + distance];
  const { code } = await run(['upgrade', `--to=${to ?? releaseOf(life)}`]);
  if (code === 0 && distance > 0 && life.prng.chance(0.6)) await setGate(life, life.run);
  return code === 0 && to !== undefined;
}

/** Reports whether this command has begun a rotation, and has succeeded. */
async function rotateCas(life: Life, run: Life['run']): Promise<boolean> {
  const isAway = ({ isActive, history }: Box): boolean => !isActive && !history.isLeaving && !history.isDamaged;
  const away = life.masters.filter(isAway).map((box) => ({ box, before: box.output }));
  // The command must fail before the master returns.
  const killAfterMs = away.length > 0 ? 10_000 : undefined;
  life.hasRotated = true;
  const { code, output } = await run(['certs rotate', '--ca', TIMEOUT], { killAfterMs });
  const hasBegun = output.includes('the masters continue');
  for (const { box, before } of away)
    if (hasBegun && isAway(box) && box.output === before) life.lab.fail(`a rotation began while ${box.name} was down`);
  return code === 0 && hasBegun;
}
