import type { PeriodAges } from '../../base/quorum-period.ts';
import { AGES_HEADER } from '../../base/readiness-stream.ts';
import type { Generation } from '../master/state/generation/generation.ts';

/**
 * The headers with which a master's `/readyz` informs balancers. Anonymous users can read them, so they hold opaque
 * IDs in hexadecimal, and no names or addresses.
 */
export const READINESS_HEADERS = {
  /** The master's own member. */
  member: 'keelson-member',
  /** The members from which the store's leader hears nothing, separated by commas. Only its own master sends it. */
  silent: 'keelson-silent',
  /** The number and the ID of the master's generation, joined by a hyphen. */
  generation: 'keelson-generation',
  /**
   * Milliseconds, separated by commas: since the generation began and, unless its quorum has been interrupted, since it
   * has had that and since it last had a leader.
   */
  ages: AGES_HEADER,
} as const;

/** The part of a generation that a balancer needs. */
export type GenerationLabel = Pick<Generation, 'number' | 'id'>;

/** A server's generation, how long ago it began, and for how long it has had a quorum. Only masters send ages. */
export interface GenerationReport extends GenerationLabel {
  readonly ageMs?: number | undefined;
  readonly quorum?: PeriodAges | undefined;
}

/** Returns the headers for a master's generation. */
export function generationHeaders(
  { number, id, startedMs }: Generation,
  { quorum, wallMs }: { readonly quorum: PeriodAges | undefined; readonly wallMs: number },
): Readonly<Record<string, string>> {
  const ages = [Math.max(0, Math.floor(wallMs - startedMs)), ...(quorum ? [quorum.ageMs, quorum.leaderlessMs] : [])];
  return { [READINESS_HEADERS.generation]: `${number}-${id}`, [READINESS_HEADERS.ages]: ages.join() };
}

/** Returns the generation in the headers of a response, if they have one. */
export function parseGeneration(headers: Readonly<Record<string, unknown>> = {}): GenerationReport | undefined {
  const [, number, id] = /^(\d{1,9})-(\w{1,32})$/.exec(String(headers[READINESS_HEADERS.generation])) ?? [];
  if (id === undefined) return undefined;
  const ages = /^(\d{1,15})(?:,(\d{1,15}),(\d{1,15}))?$/.exec(String(headers[READINESS_HEADERS.ages])) ?? [];
  const [, ageMs, quorumMs, leaderlessMs] = ages.map((text) => (text === undefined ? undefined : Number(text)));
  const quorum = quorumMs === undefined ? undefined : { ageMs: quorumMs, leaderlessMs: leaderlessMs ?? 0 };
  return { number: Number(number), id, ageMs, quorum };
}
