/** Set by `--release`, which runs every variant and asserts the published bounds on real time. */
export const IS_RELEASE_RUN = process.env['KEELSON_TEST_RELEASE'] === 'true';

/** Returns the first `count` variants of a test, or all of them before a release. */
export const variants = <T>(all: readonly T[], count = 1): readonly T[] => (IS_RELEASE_RUN ? all : all.slice(0, count));
