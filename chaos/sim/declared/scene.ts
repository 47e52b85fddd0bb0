import type { Site } from '../life/site.ts';
import type { Ledger } from './ledger.ts';
import type { Release } from './release.ts';

/** An installed chart, and the record of its writes. */
export interface Scene {
  readonly site: Site;
  readonly release: Release;
  readonly ledger: Ledger;
  readonly hasArchive: boolean;
}
