import type { Timeline } from './archive.ts';

/** Begins the `cluster` of a timeline that was recorded through the Kubernetes API. */
export const RECORDED_PREFIX = 'recorded-';

/** A recording begins a timeline whenever it loses its directory, so all its timelines count as one history. */
export const isRecorded = ({ cluster }: Pick<Timeline, 'cluster'>): boolean => cluster.startsWith(RECORDED_PREFIX);
