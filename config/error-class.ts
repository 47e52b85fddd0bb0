import { StoreError } from '../base/store-error.ts';

/** The conditions for which a command prints a remedy. */
export type ErrorReason = 'no-master' | 'config-permission' | 'permission' | 'no-user';

/**
 * What an operator does about a problem of masters. A message or a remedy describes it in words, and the simulated
 * operator performs it. `docs/operating/monitoring.md#in-scripts` lists those that `keelson status` reports.
 */
export type OperatorAction =
  | 'start'
  | 'restart'
  | 'remove'
  | 'rebuild'
  | 'rejoin'
  | 'replace-pki'
  | 'recover'
  | 'restore'
  | 'resume'
  | 'stop-other-generation'
  | 'remove-timeline'
  | 'forget-archive'
  | 'rotate-certificates'
  | 'rotate-cas'
  | 'finish-rotation'
  | 'finish-upgrade'
  | 'back-up'
  | 'resume-controllers'
  | 'repair-kms'
  | 'give-up'
  | 'give-up-at-restore';

/** The fields of an error that decide how a process exits. They are plain data, so they can be sent to a parent. */
export interface ErrorClass {
  /** The condition depends on the state of the machine, so a later start with the same settings may succeed. */
  readonly isTransient: boolean;
  readonly reason: ErrorReason | undefined;
  /** What the message advises for this master. */
  readonly action?: OperatorAction | undefined;
}

/** Returns the class that an error declares, or else that of its code or its `cause`. */
export function classOf(error: unknown): ErrorClass {
  if (!(error instanceof Error)) return { isTransient: false, reason: undefined };
  const inherited = classOfCode(error) ?? classOf(error.cause);
  if (!('isTransient' in error)) return inherited;
  const { isTransient = inherited.isTransient, reason = inherited.reason, action } = error as Partial<ErrorClass>;
  return { isTransient, reason, ...(action && { action }) };
}

/** Reports whether a file that could not be opened may become usable, as when its volume is mounted. */
export const isTransientFileError = (error: unknown): boolean => (error as NodeJS.ErrnoException).code !== 'EISDIR';

function classOfCode(error: NodeJS.ErrnoException): ErrorClass | undefined {
  if (error instanceof StoreError && error.code === 'AUTH_USER_EMPTY') return { isTransient: false, reason: 'no-user' };
  const { code, path = '', syscall = '' } = error;
  // The owner of a file does not explain why these calls fail.
  if (/^(?:connect|spawn|kill)/.test(syscall)) return undefined;
  if (code === 'ENOENT') return { isTransient: true, reason: undefined };
  if (code !== 'EACCES' && code !== 'EPERM') return undefined;
  const isConfig = code === 'EACCES' && path.includes('/etc/keelson/');
  return { isTransient: true, reason: isConfig ? 'config-permission' : 'permission' };
}
