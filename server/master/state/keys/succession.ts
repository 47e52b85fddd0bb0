/** Derives from the shared files alone where they stand in the sequence of a cluster's rotations. */
import { pemBlocks } from '../../../../base/pem.ts';
import { certificatesIn } from '../../../../pki/root-ca.ts';
import { type Authorities, BUNDLES, ROTATED_SUBJECT, rotationStages } from './authorities.ts';
import { type Rotation, SIGNING, sealStages, TRUSTED } from './rotation.ts';
import { createSealKey } from './sealing.ts';

/** When some of the trusted CAs became valid. Those that no rotation created count as 0. */
export interface Succession {
  readonly oldestMs: number;
  readonly signerMs: number;
  readonly newestMs: number;
}

/**
 * Returns the dates that order a set of CAs among the rotations. They do so even on a wrong clock, because masters can
 * rotate only at a time at which their CA is valid.
 */
export function successionOf(authorities: Authorities): Succession {
  const times = certificatesIn(authorities['ca.crt']).map(({ subject, validFrom }) =>
    ROTATED_SUBJECT.test(subject) ? Date.parse(validFrom) : 0,
  );
  return { oldestMs: Math.min(...times), signerMs: times[0] ?? 0, newestMs: Math.max(...times) };
}

/** Returns a positive number if `a` succeeds `b`. Keys that have dropped a CA succeed all that still trust it. */
export function compareSuccession(a: Authorities, b: Authorities): number {
  const one = successionOf(a);
  const other = successionOf(b);
  return one.oldestMs - other.oldestMs || one.signerMs - other.signerMs || one.newestMs - other.newestMs;
}

/** Returns the keys that remain when only the signing CAs are trusted. */
export const signersOf = (authorities: Authorities): Authorities => ({
  ...sliceBundles(authorities, 1),
  'ca-chain.crt': '',
  'seal.key': createSealKey(),
});

/** Returns a record with which the rotation in these keys can be finished, or undefined if they are in none. */
export function continueRotation(authorities: Authorities, nowMs: number): Rotation | undefined {
  const { oldestMs, signerMs, newestMs } = successionOf(authorities);
  if (oldestMs === newestMs) return undefined;
  const sealKey = authorities['seal.key'];
  if (signerMs === newestMs) {
    // No master returns to the first stage, which only needs a digest of its own.
    const stages = [{ ...authorities, 'ca-chain.crt': '' }, authorities, signersOf(authorities)];
    return { stage: SIGNING, ...sealStages(stages, sealKey), envelopes: {} };
  }
  // The new CAs have signed nothing, and their keys were only in the lost record, so others replace them.
  const stages = rotationStages(sliceBundles(authorities, -1), { nowMs, sealKey });
  return { stage: TRUSTED, ...sealStages(stages, sealKey), envelopes: {} };
}

function sliceBundles(authorities: Authorities, end: number): Authorities {
  const slice = (bundle: string): string =>
    pemBlocks(bundle)
      .slice(0, end)
      .map(({ pem }) => pem)
      .join('');
  return { ...authorities, ...Object.fromEntries(BUNDLES.map((name) => [name, slice(authorities[name])])) };
}
