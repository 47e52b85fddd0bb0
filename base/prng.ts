import { Random } from './random.ts';

/** A seeded `Random`: the same seed gives the same values. It is a subclass so that a type can require determinism. */
export class Prng extends Random {
  readonly seed: number;

  constructor(seed: number) {
    super(xoshiro128(seed));
    this.seed = seed;
  }
}

/** Source: xoshiro128**, Blackman and Vigna 2018. */
function xoshiro128(seed: number): () => number {
  // splitmix32 spreads a small seed over the whole state.
  let state = seed >>> 0;
  const next = (): number => {
    state = (state + 0x9e3779b9) >>> 0;
    let z = state;
    z = Math.imul(z ^ (z >>> 16), 0x85ebca6b);
    z = Math.imul(z ^ (z >>> 13), 0xc2b2ae35);
    return (z ^ (z >>> 16)) | 0;
  };
  let a = next();
  let b = next();
  let c = next();
  let d = next() | 1;
  return () => {
    const times5 = Math.imul(b, 5);
    const result = Math.imul((times5 << 7) | (times5 >>> 25), 9) >>> 0;
    const t = b << 9;
    c ^= a;
    d ^= b;
    b ^= c;
    a ^= d;
    c ^= t;
    d = (d << 11) | (d >>> 21);
    return result;
  };
}
