import { existsSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { API_SERVER_PROCESSES } from '../../../test/kit/installation.ts';
import { PROGRESS_BOUNDS_MS } from '../../checkers/progress.ts';
import { chosen, listed, numberOf } from '../options.ts';
import { ROLES } from './admin.ts';
import { DEGRADED_FAULTS, needsClocks } from './faults.ts';
import { DEGRADED_LIMITS } from './limits.ts';
import type { Round } from './round.ts';
import { LIBFAKETIME } from './wrong-clock.ts';

export interface DegradedOptions extends Pick<Round, 'seconds'> {
  readonly rounds: readonly Pick<Round, 'fault' | 'role'>[];
  readonly workers: number;
  readonly restarts: boolean;
  readonly logs: string | undefined;
}

const FLAGS = {
  fault: { type: 'string', default: DEGRADED_FAULTS.map(({ name }) => name).join() },
  victim: { type: 'string', default: 'leader' },
  workers: { type: 'string', default: String(API_SERVER_PROCESSES) },
  seconds: { type: 'string' },
  'until-progress': { type: 'boolean', default: false },
  'no-restart': { type: 'boolean', default: false },
  logs: { type: 'string' },
} as const;

export const USAGE = `Runs three masters behind a balancer, and checks that clients make progress while one is degraded. Needs root.

  npm run chaos -- masters --fault hung-disk,cut-off --victim leader,follower

  --fault LIST      faults to inject, one after the other (all)
${listed(DEGRADED_FAULTS.map(({ name, text }) => ({ name, summary: text.replace('leader', 'victim') })))}
  --victim LIST     the roles that get each fault in turn: ${ROLES.join(', ')} (${FLAGS.victim.default})
  --workers N       the processes of each API server (${FLAGS.workers.default})
  --seconds S       the duration of each fault (${DEGRADED_LIMITS.marginSeconds} more than the longest bound)
  --until-progress  hold each fault until all clients have made progress, and check no bound; for a busy machine
  --no-restart      leave a master down when it exits, as without a service manager
  --logs DIR        save the masters' logs
`;

/** Parses the command line. Errors: Error with a one-line message. */
export function parseOptions(args: readonly string[]): DegradedOptions {
  const { values } = parseArgs({ args: [...args], options: FLAGS });
  const faults = chosen('fault', DEGRADED_FAULTS, values.fault);
  const roles = chosen(
    'victim',
    ROLES.map((name) => ({ name })),
    values.victim,
  );
  const shortest = Math.max(...Object.values(PROGRESS_BOUNDS_MS)) / 1000 + DEGRADED_LIMITS.marginSeconds;
  if (values['until-progress'] && values.seconds !== undefined) throw new Error('--until-progress excludes --seconds');
  // The clients' tokens are valid for an hour.
  const seconds = values['until-progress']
    ? undefined
    : numberOf('seconds', values.seconds ?? String(shortest), shortest, 1800);
  if (faults.some(needsClocks) && !existsSync(LIBFAKETIME))
    throw new Error(`a wrong clock needs ${LIBFAKETIME}; install libfaketime, or set LIBFAKETIME to its path`);
  const rounds = faults.flatMap((fault) => roles.map(({ name }) => ({ fault, role: name })));
  const workers = numberOf('workers', values.workers, 1, 16);
  return { rounds, workers, seconds, restarts: !values['no-restart'], logs: values.logs };
}
