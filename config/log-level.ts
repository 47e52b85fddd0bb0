import { invalidValue } from './usage-error.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'fatal';

/** Converts etcd's name of a log level to pino's. Errors: UsageError. */
export function logLevelOf(text: string): LogLevel {
  switch (text) {
    case 'debug':
    case 'info':
    case 'warn':
    case 'error':
    case 'fatal':
      return text;
    case 'panic':
    case 'dpanic':
      return 'fatal';
    default:
      throw invalidValue('log-level', text, 'must be debug, info, warn, error, panic or fatal');
  }
}
