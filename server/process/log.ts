import { destination, multistream, type Logger as Pino, pino } from 'pino';
import { isTransientFileError } from '../../config/error-class.ts';
import type { LogOptions } from '../../config/member/log-options.ts';
import type { Notice } from '../../config/settings-file.ts';
import { UsageError } from '../../config/usage-error.ts';
import { PROCESS_LIMITS } from './limits.ts';

export type Logger = Pick<Pino, 'debug' | 'info' | 'warn' | 'error' | 'fatal'>;

/** Fields that are redacted wherever they appear in a log record. */
const SECRET = ['token', 'password', 'authorization', 'cookie', 'keyPem', 'key', 'secret'];

/**
 * Creates a logger whose lines have the shape of etcd's (zap): `level` as a word, `ts`, `msg`. Errors: UsageError when
 * a file cannot be written.
 */
export function createLogger({ level, format, outputs }: LogOptions, base: Readonly<Record<string, string>>): Logger {
  const paths = SECRET.flatMap((name) => [name, `*.${name}`, `*.*.${name}`]);
  const streams = outputs.map((output) => {
    const stream = streamOf(output);
    return { level, stream: format === 'json' ? stream : { write: (line: string) => stream.write(consoleLine(line)) } };
  });
  return pino(
    {
      level,
      base,
      timestamp: () => `,"ts":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
      redact: { paths, censor: '[redacted]' },
    },
    multistream(streams),
  );
}

/** Logs the notices about the settings. */
export function logNotices(logger: Logger, notices: readonly Notice[]): void {
  for (const { level, message, fields } of notices) logger[level](fields, message);
}

function streamOf(output: LogOptions['outputs'][number]): { write(text: string): unknown } {
  if (output === 'stderr' || output === 'stdout') return openOutput(output === 'stderr' ? 2 : 1);
  try {
    return openOutput(output.path);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? 'unknown error';
    throw new UsageError(`--log-outputs: cannot write ${output.path}: ${code}`, {
      isTransient: isTransientFileError(error),
    });
  }
}

/** Opens a file or a descriptor. A failed write does not end the process, and is retried with the next line. */
function openOutput(dest: string | number): { write(text: string): unknown } {
  const stream = destination({ dest, append: true, sync: true, maxLength: PROCESS_LIMITS.unwrittenLogBytes });
  // A full buffer would otherwise never be written.
  return stream.on('error', () => undefined).on('drop', () => stream.write(''));
}

/** Formats a line with the time, level and message in columns and the remaining fields as JSON. */
function consoleLine(line: string): string {
  const { ts, level, msg, ...rest } = JSON.parse(line) as Record<string, unknown>;
  return `${ts}\t${level}\t${msg}\t${JSON.stringify(rest)}\n`;
}
