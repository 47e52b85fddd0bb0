/** Set by `--short`, with which CI keeps to its time. The scheduled workflow runs without it. */
export const IS_SHORT = process.env['KEELSON_TEST_SHORT'] === 'true';

/** Returns the variants of a long test, or only the first in a short run. */
export const variants = <T>(all: readonly T[]): readonly T[] => (IS_SHORT ? all.slice(0, 1) : all);
