import type { Prng } from '../../base/prng.ts';

/** A file as it is, as it once was, and as another owner has it. */
export interface Versions {
  readonly own: Buffer;
  readonly older: Buffer;
  readonly foreign: Buffer;
}

/** The ways in which a stored file goes wrong. Each returns the new content, or undefined for none. */
export const HARMS = {
  missing: () => undefined,
  empty: () => Buffer.alloc(0),
  'one flipped bit': ({ own }, prng) => {
    const [content, at] = [Buffer.from(own.length > 0 ? own : [0]), prng.between(0, Math.max(0, own.length - 1))];
    content.writeUInt8(content.readUInt8(at) ^ (1 << prng.between(0, 7)), at);
    return content;
  },
  'an older copy': ({ older }) => older,
  "another's copy": ({ foreign }) => foreign,
} as const satisfies Record<string, (versions: Versions, prng: Prng) => Buffer | undefined>;

export type Harm = keyof typeof HARMS;

export const HARM_NAMES = Object.keys(HARMS) as readonly Harm[];
