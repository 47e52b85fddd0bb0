import { FIRST, type Generation } from '../master/state/generation/generation.ts';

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
} as const;

/** The part of a generation that a balancer needs. */
export type GenerationLabel = Pick<Generation, 'number' | 'id'>;

/** Returns the header for a master's generation. */
export const generationHeader = ({ number, id }: GenerationLabel = FIRST): Readonly<Record<string, string>> => ({
  [READINESS_HEADERS.generation]: `${number}-${id}`,
});

/** Returns the generation in the headers of a response, if they have one. */
export function parseGeneration(headers: Readonly<Record<string, unknown>> = {}): GenerationLabel | undefined {
  const [, number, id] = /^(\d{1,9})-(\w{1,32})$/.exec(String(headers[READINESS_HEADERS.generation])) ?? [];
  return id === undefined ? undefined : { number: Number(number), id };
}
