import { messageOf } from '../base/error-message.ts';
import { printableProse } from '../base/printable.ts';
import type { Ask } from '../io/node/terminal.ts';
import { createFailure, type ErrorDetails } from './usage-error.ts';

/** The ways in which a user can accept a loss of data or access. */
export interface Consent {
  /** The flag that names the loss, with its dashes. */
  readonly flag: string;
  readonly isGiven: boolean;
  /** Undefined without a terminal, which is no consent. */
  readonly ask: Ask | undefined;
  /** Replaces "Nothing was changed" in the error of a step that follows others. */
  readonly unchanged?: string;
  /** Reports a loss that the flag has accepted. */
  warn(line: string): void;
}

/**
 * Returns when a step may go ahead: it loses nothing, or the user accepts the loss. `findLosses` returns one clause for
 * each loss. If it fails, that is a possible loss, which the user can accept too. Call this before the first change.
 * Returns whether a loss was accepted. Errors: ExitError, with `details`.
 */
export async function requireConsent(
  consent: Consent,
  findLosses: () => Promise<readonly string[]> | readonly string[],
  details?: ErrorDetails,
): Promise<boolean> {
  const losses = await (async () => findLosses())().catch((error: unknown) => [
    `cannot check what this step would lose: ${messageOf(error)}`,
  ]);
  if (losses.length === 0) return false;
  const texts = losses.map(printableProse);
  if (consent.isGiven) {
    for (const text of texts) consent.warn(text);
    return true;
  }
  if (await consent.ask?.(`${texts.map((text) => `keelson: ${text}\n`).join('')}Continue?`)) return true;
  const reason = consent.ask === undefined ? texts.join('; ') : 'cancelled';
  throw createFailure(
    `${reason}. ${consent.unchanged ?? 'Nothing was changed'}; ${consent.flag} accepts the loss`,
    details,
  );
}
