import { createFailure } from '../../config/usage-error.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import { classifyDirectory } from '../../member/start/classify-directory.ts';
import { lockDirectories } from '../../member/start/data-directory.ts';
import { rejoinId, setDirectoryAside } from '../../member/start/rejoin.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { CALL } from '../host/limits.ts';
import { explainErrors } from '../process/explain.ts';
import {
  add,
  assertWell,
  formatMember,
  initialCluster,
  promote,
  remove,
  type StepOptions,
  waitUntilStarted,
} from './steps.ts';

export interface RebuildOptions extends StepOptions {
  readonly disk: Disk;
  /** The data directory of the damaged member, on this machine; the member must not run. An absolute path. */
  readonly dataDir: string;
  readonly walDir?: string;
}

/**
 * Rebuilds a member whose log is damaged. The member has lost its votes and acknowledgements, so it must not rejoin
 * under its old ID. The old ID is removed, the directory is moved aside, and the member joins as a learner under a new
 * ID. An interrupted run is resumed. Errors: ExitError.
 */
export async function rebuildMember(options: RebuildOptions): Promise<void> {
  const { cluster, name, print } = options;
  const lock = await lockStoppedMember(options);
  let successor: Member;
  try {
    print('checking the cluster ...');
    const found = await findByPeerUrl(options);
    const isBegun = found !== undefined && isReplacement(found, lock === undefined);
    await assertWell(options, await listOthers(options, found));
    if (found !== undefined && !isBegun) await remove(options, found);
    successor = found !== undefined && isBegun ? found : await add(options);
    if (lock !== undefined) await moveOldDataAside(options, successor.ID);
  } finally {
    await lock?.release();
  }
  await waitUntilStarted(
    options,
    successor,
    (members) =>
      `start ${name} now with its usual flags: it joins under its new id ${formatMember(successor)}. If the membership has changed since its first start, update its --initial-cluster: ${initialCluster(members, successor.ID, name)}`,
  );
  await promote(options, successor.ID);
  const { members } = await explainErrors(cluster.memberList({ linearizable: true }, CALL), 'cannot list the members');
  print(`done: ${members.map(formatMember).join(', ')}`);
}

async function moveOldDataAside({ disk, dataDir, walDir, print }: RebuildOptions, id: bigint): Promise<void> {
  const aside = await explainErrors(
    setDirectoryAside(disk, { dataDir, walDir }, id),
    `cannot move the data in ${dataDir} aside`,
  );
  if (aside !== undefined) print(`the old data is in ${aside}: delete it when you no longer need it`);
}

/** Returns the member with this peer URL: the damaged one, or the replacement that an earlier run added. */
async function findByPeerUrl({ cluster, peerUrl, name }: RebuildOptions): Promise<Member | undefined> {
  const { members } = await explainErrors(
    cluster.memberList({ linearizable: true }, CALL),
    'cannot query the cluster, nothing was done',
  );
  const found = members.find(({ peerURLs }) => peerURLs.includes(peerUrl));
  if (found !== undefined && found.name !== '' && found.name !== name)
    throw createFailure(`${formatMember(found)} has the peer URL ${peerUrl}, not ${name}. Nothing was done`);
  return found;
}

/**
 * Reports whether this command added the member and it either has not started yet or runs on the directory that this
 * command created. A member that ran under its new ID and has stopped counts as damaged again.
 */
function isReplacement({ name }: Member, isRunning: boolean): boolean {
  return name === '' || isRunning;
}

async function listOthers({ cluster }: RebuildOptions, found: Member | undefined): Promise<readonly Member[]> {
  const { members } = await explainErrors(cluster.memberList({ linearizable: true }, CALL), 'cannot list the members');
  return members.filter(({ ID }) => ID !== found?.ID);
}

/**
 * Locks the directories, so that the member cannot start before its data is moved aside; this also proves that they are
 * writable. Returns undefined if they are ready for the new member, which may already be running. Errors: ExitError,
 * before any change.
 */
async function lockStoppedMember({
  disk,
  dataDir,
  walDir,
}: RebuildOptions): Promise<{ release(): Promise<void> } | undefined> {
  try {
    if (!(await disk.exists(dataDir)))
      throw createFailure(
        `${dataDir} does not exist. If the disk of this member was replaced, create the directory. Nothing was done`,
      );
    const { kind } = await classifyDirectory(disk, { dataDir, walDir });
    if (kind === 'etcd' || kind === 'strange')
      throw createFailure(`${dataDir} contains files that do not belong to a Keelson member. Nothing was done`);
    return await lockDirectories(disk, walDir === undefined ? { dataDir } : { dataDir, walDir });
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (error.code !== 'LOCKED') throw createFailure(`${error.message}. Nothing was done`, { cause: error });
    if ((await rejoinId(disk, dataDir).catch(() => undefined)) !== undefined) return undefined;
    throw createFailure(`the member is still running: ${error.message}. Nothing was done`);
  }
}
