/** Limits a computed count to the largest value of an int32 field. A write with a larger one would be rejected. */
export const clampInt32 = (count: number): number => Math.min(count, 2 ** 31 - 1);
