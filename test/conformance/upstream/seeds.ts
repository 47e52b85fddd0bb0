import { variants } from '../../kit/variants.ts';

/** Returns the first half of the seeds from 1 to `count`, all before a release, or those of KEELSON_SEED with commas. */
export function seeds(count: number): readonly number[] {
  const all = Array.from({ length: count }, (_, i) => i + 1);
  return process.env['KEELSON_SEED']?.split(',').map(Number) ?? variants(all, Math.ceil(count / 2));
}
