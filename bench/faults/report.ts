import { findLongestStall, lengthOf, type Span } from '../../chaos/checkers/progress.ts';
import { KINDS, type Kind } from '../../chaos/cluster/site/client.ts';
import { median } from '../report.ts';

/** The longest stall of any client in milliseconds; infinite if a client did not recover. */
export type Stalls = Readonly<Record<Kind, number>>;

/** A client has not recovered if it made no progress in this last part of the observation. */
const FINAL_SHARE = 1 / 4;

/** Returns the longest stall within `period`, given the successes of each client. */
export function worstStallMs(clients: readonly (readonly Span[])[], period: Span): number {
  const finalMs = period.endMs - FINAL_SHARE * lengthOf(period);
  const isFinal = ({ startMs, endMs }: Span): boolean => startMs >= finalMs && endMs <= period.endMs;
  if (!clients.every((successes) => successes.some(isFinal))) return Number.POSITIVE_INFINITY;
  return Math.max(...clients.map((successes) => lengthOf(findLongestStall(successes, period))));
}

export const TABLE_HEAD = `| fault | ${KINDS.map((kind) => `${kind}: Keelson | Kubernetes`).join(' | ')} |\n|---|${'--:|'.repeat(6)}`;

/** Returns a row of medians, given the rounds of each side. */
export function formatRow(text: string, sides: readonly (readonly Stalls[])[]): string {
  const cell = (ms: number): string => (Number.isFinite(ms) ? `${(ms / 1000).toFixed(1)} s` : 'no recovery');
  const cells = KINDS.flatMap((kind) => sides.map((rounds) => cell(median(rounds.map((stalls) => stalls[kind])))));
  return `| ${[text, ...cells].join(' | ')} |`;
}
