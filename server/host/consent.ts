import type { Consent } from '../../config/consent.ts';
import type { Host } from './host.ts';

/** Returns the ways in which the user of a machine can accept a loss. */
export const consentOn = (host: Host, flag: 'allow-data-loss' | 'allow-lockout', isGiven = false): Consent => ({
  flag: `--${flag}`,
  isGiven,
  ask: host.terminalUser(),
  warn: host.warn,
});
