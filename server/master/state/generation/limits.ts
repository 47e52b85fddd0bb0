import { SUCCESSION_LIMITS } from '../../../../base/quorum-period.ts';

/** The limits of the protocol between generations. */
export const GENERATION_LIMITS = {
  /** How long a master waits for another master, and for the archive. A start is delayed by no more. */
  peerMs: 2_000,
  archiveMs: 3_000,
  /** How often a restored master checks whether it has announced its generation, before it reports that it is ready. */
  announcedPollMs: 50,
  /** How often it visits the masters of earlier generations, and reads the archive. */
  visitMs: 5_000,
  readArchiveMs: 10_000,
  /** Of those probes, one in so many lists the archive in any case, and one in so many reads the minor names too. */
  probesPerListing: 360,
  probesPerMinor: 12,
  /** How long after its start a generation makes those visits. The addresses then have other uses. */
  visitsEndMs: 30 * 24 * 3_600_000,
  ...SUCCESSION_LIMITS,
  /** How long a conflict is reported after it was last seen. */
  noticeSeconds: 25,
  /** How long ago a notice may have been posted if its age is to show that the old cluster ran before its successor. */
  freshMs: 3_000,
  /** Maximum number of IDs in each list of a generation, and of successors that a master tracks. The oldest go. */
  ids: 64,
  /** Maximum number of former addresses. */
  formerUrls: 16,
  /** Maximum number of the archive's newest timelines that are searched, and of objects that are read in each. */
  timelines: 8,
  objects: 8,
  /** Larger objects are ignored. */
  objectBytes: 64 * 1024,
} as const;
