import type { CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import type { Given } from '../../config/flag.ts';
import type { ForkImage } from '../../history/fork/image.ts';
import { readSource } from '../../history/fork/sources.ts';
import { findStorage } from './drill-objects.ts';

/** Reads the source of a fork. A store of masters is read with its own settings. Errors: as `readSource`. */
export const readFork = (given: Given, local: Partial<CheckOptions> = {}): Promise<ForkImage> =>
  readSource(given, { local, findStorage });
