import type { Archive, Listing } from '../../backup/archive.ts';
import { chainsOf } from '../../backup/chains.ts';
import { type Files, newestFiles } from '../../backup/files.ts';
import { listArchive, planRestore } from '../../backup/read/plan.ts';
import { stateAt } from '../../backup/read/restore.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { utf8Text } from '../../base/bytes.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Prng } from '../../base/prng.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import type { Violations } from './operation.ts';
import { after, type KeyState, type RevisionLog, type StoreState, sameKeyState, textOfKey } from './revision-log.ts';

export interface ArchiveCheck {
  readonly log: RevisionLog;
  readonly prng: Prng;
  /** Whether the object store lost acknowledged uploads. */
  readonly mayLose: boolean;
  /** Whether members lost entries that were not uploaded, by a crash or a full tail. */
  readonly mayHaveGaps: boolean;
}

/** Revisions that are restored in each chain, besides its two ends. */
const SAMPLES = 6;

/** Checks that an archive is sound, and that a restore to a revision gives the keys that the cluster had then. */
export async function checkArchive(archive: Archive, check: ArchiveCheck): Promise<Violations> {
  const listings = await listArchive(archive);
  const { problems } = await verifyArchive(archive);
  const violations = problems.filter((problem) => !check.mayLose || !problem.includes('are missing from'));
  if (listings.length > 1) violations.push(`one cluster wrote ${listings.length} timelines`);
  if (!check.mayHaveGaps) violations.push(...listings.flatMap(gapsOf));
  const revisions = listings.flatMap(chainsOf).flatMap(({ start, end }) => {
    const between = Array.from({ length: SAMPLES }, () => check.prng.between(start.revision, end.revision));
    return [start.revision, end.revision, ...between];
  });
  let expected: StoreState = new Map();
  for (let revision = 1; revision <= Math.min(check.log.last, Math.max(...revisions)); revision++) {
    expected = after(expected, check.log.changesAt(revision) ?? [], revision);
    if (!revisions.includes(revision)) continue;
    const { machine } = await stateAt(archive, { type: 'revision', revision });
    violations.push(...differences(machine, expected, revision));
  }
  return violations.map((text) => `archive: ${text}`);
}

/** Checks that a restore of `latest` gives the files, and the keys that the cluster had at `leastRevision` or later. */
export async function checkNewestPoint(
  archive: Archive,
  { log, leastRevision, files }: { readonly log: RevisionLog; readonly leastRevision: number; readonly files: Files },
): Promise<Violations> {
  try {
    const { listing } = await planRestore(archive, { type: 'latest' });
    if ((await newestFiles(archive, listing.timeline)).size !== files.size) return ['the restore lacks the files'];
    const { machine } = await stateAt(archive, { type: 'latest' });
    const { revision } = machine;
    if (revision < leastRevision || revision > log.last)
      return [`the restore gives revision ${revision} instead of one from ${leastRevision} to ${log.last}`];
    return differences(machine, log.stateAt(revision), revision);
  } catch (error) {
    return [`the restore fails: ${messageOf(error)}`];
  }
}

/** Returns the gaps after the start of a timeline, which is itself recorded as a gap from entry 1. */
function gapsOf({ gaps }: Listing): readonly string[] {
  const start = Math.max(...gaps.filter(({ first }) => first === 1).map(({ last }) => last));
  return gaps.filter(({ last }) => last > start).map(({ first, last }) => `entries ${first} to ${last} were left out`);
}

function differences(machine: Machine, expected: StoreState, revision: number): readonly string[] {
  if (machine.revision !== revision) return [`a restore to revision ${revision} gave revision ${machine.revision}`];
  const all = machine.range({ ...EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0' });
  const restored = new Map<string, KeyState>();
  for (const kv of all.type === 'ready' ? all.kvs.map((bytes) => decodeKeyValue(bytes)) : [])
    restored.set(kv.key, { ...kv, value: utf8Text(kv.value) });
  return [...new Set([...expected.keys(), ...restored.keys()])]
    .filter((key) => !sameKeyState(expected.get(key), restored.get(key)))
    .slice(0, 1)
    .map(
      (key) =>
        `at revision ${revision}, ${key} was ${textOfKey(expected.get(key))} and is restored as ${textOfKey(restored.get(key))}`,
    );
}
