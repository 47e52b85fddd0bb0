/** The minimum and maximum cost or size of a subexpression. Sums and products saturate. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

/** The upper bound of unsigned 64-bit numbers. */
export const MOST = 2 ** 64;
export const UNKNOWN: Range = { min: 0, max: MOST };

export const fixed = (value: number): Range => ({ min: value, max: value });

const capped = (min: number, max: number): Range => ({ min: Math.min(min, MOST), max: Math.min(max, MOST) });
const product = (a: number, b: number): number => (a === 0 || b === 0 ? 0 : a * b);

export const add = (...all: readonly Range[]): Range =>
  capped(
    all.reduce((sum, { min }) => sum + min, 0),
    all.reduce((sum, { max }) => sum + max, 0),
  );

export const times = (a: Range, b: Range): Range => capped(product(a.min, b.min), product(a.max, b.max));

/** Scales a range by a factor, rounding up. */
export const scaled = ({ min, max }: Range, factor: number): Range =>
  capped(Math.ceil(min * factor), Math.ceil(max * factor));

export const union = (a: Range, b: Range): Range => ({ min: Math.min(a.min, b.min), max: Math.max(a.max, b.max) });
