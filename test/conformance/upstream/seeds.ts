/** Returns the seeds from 1 to `count`, or those of KEELSON_SEED, which are separated by commas. */
export const seeds = (count: number): readonly number[] =>
  process.env['KEELSON_SEED']?.split(',').map(Number) ?? Array.from({ length: count }, (_, i) => i + 1);
