import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { identity } from '../../apiserver/store/encryption/transformer.ts';
import { newestFiles } from '../../backup/files.ts';
import { updateIndexes } from '../../backup/index/update.ts';
import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { Archiver } from '../../backup/write/archiver.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { copyConfig, copyIo } from '../../history/archive/copy-member.ts';
import { openArchive } from '../../history/archive/open.ts';
import { Copy, type Write } from '../../history/recording/copy.ts';
import { OBJECTS_PREFIX } from '../../history/recording/format.ts';
import { positionWrite } from '../../history/recording/resource-recorder.ts';
import { startMember } from '../../member/member.ts';
import { createLogger } from '../../server/process/log.ts';
import { until } from '../../test/kit/wait.ts';
import { ROUND, roundText } from './objects.ts';
import { PATIENCE } from './site.ts';

export interface Growth {
  readonly dataDir: string;
  /** The writes of one second, which are one segment. */
  readonly rate: number;
  readonly writes: number;
  readonly restarts: number;
}

const LABEL = `"${ROUND}":"`;
const QUICKLY = { ...PATIENCE, everyMs: 1 };

/**
 * Continues a stopped recording without its cluster and without pauses. It changes the objects in turn, in the recorder's
 * own copy, and archives, compacts and indexes as the recorder does. Each restart then begins a timeline with a base.
 */
export async function growArchive(
  settings: ArchiveSettings,
  { dataDir, rate, writes, restarts }: Growth,
): Promise<void> {
  const archive = openArchive(settings);
  const [timeline] = (await archive.timelines()).slice(-1);
  if (timeline === undefined) throw new Error('the archive has no timeline');
  const files = await newestFiles(archive, timeline);
  let generation = timeline.generation ?? '';
  let isPaused = false;
  const member = await startMember(copyConfig(join(dataDir, 'recorded')), copyIo());
  const archiver = new Archiver(member, {
    archive,
    logger: createLogger({ level: 'error', format: 'json', outputs: ['stderr'] }, {}),
    cluster: timeline.cluster,
    writer: () => ({ id: generation, parent: undefined }),
    files: async () => files,
    isPaused: () => isPaused,
    limits: { segmentMs: 0, tickMs: 1, filesMs: 100 },
  });
  try {
    await member.readBarrier(member.deadline());
    const copy = new Copy(member, identity);
    const changes = changesOf(copy, () => member.machine.revision);
    const writeSecond = async (): Promise<void> => {
      isPaused = true;
      for (let i = 0; i < rate; i++) copy.commit((await changes.next()).value);
      await copy.settled();
      copy.failed.throwIfAborted();
      isPaused = false;
    };
    const isArchived = (): boolean =>
      archiver.workingTimeline?.generation === generation && archiver.status().revision === member.machine.revision;
    for (let second = 1; second * rate <= writes; second++) {
      await writeSecond();
      const compaction = {
        revision: member.machine.revision - (rate * MIRROR_LIMITS.historyMs) / 1000,
        physical: false,
      };
      if (second % 30 === 0) await member.propose({ case: 'compaction', compaction }, member.deadline());
      await until(isArchived, QUICKLY);
    }
    for (let i = 0; i < restarts; i++) {
      await writeSecond();
      generation = randomUUID();
      await until(isArchived, QUICKLY);
      await writeSecond();
      await until(isArchived, QUICKLY);
    }
    const all = await archive.timelines();
    for (const each of all) await updateIndexes(archive, each, { hasEnded: each !== all.at(-1) });
  } finally {
    await member.stop();
    await archiver.close();
  }
}

/** Yields what the recorder would write for a new label of each object that is not encrypted, without end. */
async function* changesOf(copy: Copy, revision: () => number): AsyncGenerator<readonly Write[], never> {
  for (;;)
    for await (const stored of copy.under(`${OBJECTS_PREFIX}/`)) {
      const value = Buffer.from(stored.value);
      const at = value.indexOf(LABEL);
      if (at < 0) continue;
      value.write(roundText(revision() % 1e8), at + LABEL.length);
      yield [{ key: stored.key, value }, positionWrite('bench', { prefix: '/bench/', version: String(revision()) })];
    }
}
