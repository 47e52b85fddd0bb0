import { type TestContext, test } from 'node:test';
import { IS_RELEASE_RUN } from './variants.ts';

/** Adds a test only before a release. For each change, a cheaper test must run the same procedure. */
export function releaseTest(name: string, body: (t: TestContext) => Promise<void>): void {
  if (IS_RELEASE_RUN) test(name, body);
}
