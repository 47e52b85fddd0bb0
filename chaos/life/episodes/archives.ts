/** The archive moves, returns late after a restore, or never returns. */

import { pick } from '../../../server/master/state/settings/values.ts';
import { revokeUser } from '../credentials.ts';
import { awaitArchive, failToStart, keepUpTo, loseCluster, startSuccessor } from '../disasters.ts';
import { ARCHIVE } from '../lab.ts';
import { type Life, RETENTION, runOrFail } from '../life.ts';
import { reinstall } from '../membership.ts';
import { awaitWrites, blackOut, type Episode } from './sides.ts';

/** Moves the backup, perhaps because its bucket is lost. The runbook for a restore keeps the old URL. */
export const moveArchive: Episode = async (life, controls) => {
  const { lab, prng, archiveUrl: old, archived } = life;
  // A master's own flag would override the cluster's setting.
  for (const box of life.masters) {
    box.archiveUrl = undefined;
    box.flags = pick(box.flags, (name) => !name.startsWith('restore'));
  }
  await blackOut(life, life.masters);
  await awaitWrites(life, life.masters);
  const isLost = prng.chance(0.3);
  life.hasLostArchive ||= isLost;
  if (isLost) controls.destroyArchive(old);
  const moved = useNewArchive(life);
  await runOrFail(life, prng.pick(life.hosts), ['config set', `backup-url=${moved}`]);
  await makePromises(life);
  life.archivedSince = life.archived.revision;
  if (isLost) return;

  const reader = lab.boxes.at(-1) ?? prng.pick(lab.boxes);
  reader.archiveUrl = old;
  const { output } = await life.run(['backup verify'], { on: reader });
  if (!output.includes(moved)) return lab.fail(`the archive that the cluster has left does not say so: ${output}`);
  if (prng.chance(0.4)) return;

  const box = prng.pick(life.masters);
  keepUpTo(life, await loseCluster(life), archived.revision);
  life.archiveUrl = old;
  await reinstall(life, box);
  box.flags = { restore: 'latest', 'restore-timeline': String(archived.timeline) };
  if (!(await startSuccessor(life, [box]))) return failToStart(life, [box]);
  if (!box.output.includes(moved)) lab.fail(`the plan does not name the archive that has the later writes`);
};

/** Restores a snapshot while the archive, which has later revocations and settings, is unreachable. */
export const restoreWithoutArchive: Episode = async (life, controls) => {
  const { lab, prng, promises } = life;
  const box = prng.pick(life.masters);
  const pki = await box.savePki();
  const file = `${pki}-${life.nextNumber()}.db`;
  await runOrFail(life, box, ['snapshot save', file]);
  await makePromises(life);
  keepUpTo(life, await loseCluster(life), life.replicated);
  const isLost = prng.chance(0.4);
  life.hasLostArchive ||= isLost;
  if (isLost) {
    controls.destroyArchive(life.archiveUrl);
    useNewArchive(life);
    life.promises = promises;
    life.archivedSince = life.archived.revision;
  } else controls.partition(lab.boxes, [ARCHIVE]);
  await reinstall(life, box);
  const line = ['snapshot restore', file, `--pki=${pki}`] as const;
  if ((await life.run(line, { on: box })).code === 0) lab.fail('a restore without its archive needs no consent');
  await runOrFail(life, box, [...line, '--allow-data-loss']);
  box.flags = { init: 'true' };
  if (!(await startSuccessor(life, [box]))) return failToStart(life, [box]);
  await life.pause(30_000);
};

function useNewArchive(life: Life): string {
  life.archiveUrl = `file:///bucket-${life.nextNumber()}`;
  return life.archiveUrl;
}

/** Revokes a user and changes a setting. Both must outlast a restore of an earlier point. */
async function makePromises(life: Life): Promise<void> {
  const retention = `${life.nextNumber()}h`;
  await runOrFail(life, life.prng.pick(life.hosts), ['config set', `${RETENTION}=${retention}`]);
  life.promises = { ...life.promises, retentions: [retention] };
  if (!(await revokeUser(life, life.run)) || !(await awaitArchive(life))) life.lab.fail('no revocation is archived');
}
