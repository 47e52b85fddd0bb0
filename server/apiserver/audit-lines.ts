import { LogFile, type LogFileSettings } from '../../apiserver/audit/log-file.ts';
import { type Lines, linesTo } from '../../apiserver/audit/log-sink.ts';
import { isTransientFileError } from '../../config/error-class.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Logger } from '../process/log.ts';

/** Opens the audit log's file, or standard output. Errors: UsageError. */
export async function openLines(file: LogFileSettings, logger: Logger): Promise<Lines> {
  if (file.path === '-') return linesTo(process.stdout);
  try {
    return await LogFile.open(file, (what, error) => logger.warn({ err: error }, what));
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code ?? 'unknown error';
    throw new UsageError(`--audit-log-path: cannot write ${file.path}: ${why}`, {
      isTransient: isTransientFileError(error),
    });
  }
}
