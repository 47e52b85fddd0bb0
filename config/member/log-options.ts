import { resolve } from 'node:path';
import { type LogLevel, logLevelOf } from '../log-level.ts';
import type { Settings } from '../settings.ts';
import { UsageError } from '../usage-error.ts';

/** The level, format and outputs of the log. */
export interface LogOptions {
  readonly level: LogLevel;
  /** `console` prints human-readable columns. */
  readonly format: 'json' | 'console';
  /** Standard streams and absolute paths of files; at least one. */
  readonly outputs: readonly ('stderr' | 'stdout' | { readonly path: string })[];
}

/** Reads --log-level, --log-format and --log-outputs. Errors: UsageError. */
export function logOptions(settings: Settings): LogOptions {
  const outputs = [...new Set(settings.get('log-outputs'))];
  if (outputs.includes('default') && outputs.length > 1)
    throw new UsageError('--log-outputs: multi logoutput for "default" is not supported yet', 'log-outputs');
  if (outputs.length === 0) throw new UsageError('--log-outputs needs at least one output', 'log-outputs');
  return {
    level: logLevelOf(settings.get('log-level')),
    format: settings.get('log-format'),
    outputs: outputs.map((output) => {
      if (output === 'default' || output === 'stderr') return 'stderr';
      return output === 'stdout' ? output : { path: resolve(output) };
    }),
  };
}
