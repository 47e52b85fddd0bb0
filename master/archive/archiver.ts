import type { Registry } from 'prom-client';
import { Archiver } from '../../backup/write/archiver.ts';
import { archiverMetrics } from '../../backup/write/status.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { Member } from '../../member/member.ts';
import { exportMemberMetrics } from '../member/metrics.ts';
import type { Logger } from '../process/log.ts';
import { readCertificates } from './certificates.ts';
import { openArchive } from './open.ts';

/** Starts continuous backup of a member and exports its metrics. */
export function startArchiver(
  member: Member,
  settings: ArchiveSettings,
  { registry, logger }: { readonly registry: Registry; readonly logger: Logger },
): Archiver {
  const { target, certificates } = settings;
  const archive = openArchive(settings);
  const location = target.type === 'file' ? target.path : `${target.s3.bucketUrl}${target.s3.prefix}`;
  logger.info({ location, encrypted: archive.isEncrypted }, 'continuous backup is on');
  if (certificates !== undefined && !archive.isEncrypted)
    logger.warn({}, 'without --backup-key-file the archive is not encrypted and omits the certificates and keys');
  const files = certificates && (() => readCertificates(certificates));
  const archiver = new Archiver(member, { archive, logger, files });
  exportMemberMetrics(registry, { metrics: async () => archiverMetrics(archiver.status()) });
  return archiver;
}
