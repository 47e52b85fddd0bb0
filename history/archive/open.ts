import { join } from 'node:path';
import { Archive } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { S3_LIMITS } from '../../backup/limits.ts';
import { FileStore } from '../../backup/stores/file-store.ts';
import { S3Store } from '../../backup/stores/s3-store.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeRandom } from '../../io/node/random.ts';
import type { Member } from '../../member/member.ts';
import { REQUESTS } from './requests.ts';

/** The file in a member's data directory that names the directory in which it has seen its archive. */
const RECEIPT = '.backup-directory';

export interface ArchiveUse {
  /** The attempts of a request to S3. */
  readonly attempts?: number;
  /** The member whose archiver uses the archive. */
  readonly writer?: Member;
}

/** Opens an archive without contacting it. The caller must close its store. */
export function openArchive({ target, keys }: ArchiveSettings, { attempts, writer }: ArchiveUse = {}): Archive {
  const receipt = writer && join(writer.config.dataDir, RECEIPT);
  const io = { clock: nodeClock, random: nodeRandom, attempts, requests: REQUESTS };
  const store = target.type === 'file' ? new FileStore(target.path, receipt, REQUESTS) : new S3Store(target.s3, io);
  return new Archive(store, { keys, random: nodeRandom });
}

/** Runs a command on an archive. A wrong key and a point outside the archive become usage errors. */
export async function withArchive<T>(
  settings: ArchiveSettings,
  work: (archive: Archive) => Promise<T>,
  host = { openArchive },
): Promise<T> {
  const archive = host.openArchive(settings, { attempts: S3_LIMITS.commandAttempts });
  try {
    return await work(archive);
  } catch (error) {
    const isUsage = error instanceof ArchiveError && (error.code === 'KEY' || error.code === 'OUT_OF_RANGE');
    throw isUsage ? new UsageError(error.message, { cause: error }) : error;
  } finally {
    archive.store.close();
  }
}
