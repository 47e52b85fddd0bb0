import type { MetricSample } from '../../member/observer.ts';
import { noRequests, REQUEST_KINDS } from '../object-store.ts';

/** The state of continuous backup as one member sees it. The counts are those of its own uploads. */
export interface ArchiverStatus {
  readonly isLeader: boolean;
  /** 0 until the member has found its timeline. */
  readonly timeline: number;
  readonly timelineId: string | undefined;
  /** Identifies the key that encrypts; '' for none. */
  readonly keyId: string;
  /** Whether the archive is unencrypted, although the user has not declined a key or a restore needs one. */
  readonly lacksKey: boolean;
  /** The newest revision that the member knows to be restorable; 0 for none. */
  readonly revision: number;
  /** The age of the oldest entry that the member does not know to be restorable, less the time that it may wait. */
  readonly lagMs: number;
  readonly tailBytes: number;
  readonly isFailing: boolean;
  /** Whether an object that a restore needs is missing or damaged, and no new base has replaced it yet. */
  readonly isBroken: boolean;
  /** Whether another cluster uses the same URL. */
  readonly isConflict: boolean;
  /** Whether the member leads, or finds the leader's uploads in its own archive. */
  readonly isShared: boolean;
  readonly segments: number;
  readonly bases: number;
  readonly bytes: number;
  readonly gaps: number;
  readonly failures: number;
  readonly repairs: number;
}

export const METRIC_PREFIX = 'keelson_backup_';

export function archiverMetrics(status: ArchiverStatus, requests = noRequests()): readonly MetricSample[] {
  const sample = (name: string, value: number | boolean, help: string): MetricSample => ({
    name: `${METRIC_PREFIX}${name}`,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    value: Number(value),
    help,
  });
  return [
    sample('lag_seconds', status.lagMs / 1000, 'Age of the oldest write that is not known to be restorable.'),
    sample('revision', status.revision, 'Newest revision that is known to be restorable.'),
    sample('timeline', status.timeline, 'Number of the timeline that this cluster writes.'),
    sample('failing', status.isFailing, 'Whether the last attempt to use the archive failed.'),
    sample('broken', status.isBroken, 'Whether an object that a restore needs is missing or damaged.'),
    sample(
      'repairs_total',
      status.repairs,
      'Times that a missing or damaged object made this member start a new chain.',
    ),
    sample('conflict', status.isConflict, 'Whether another cluster uses the same backup URL.'),
    sample('shared', status.isShared, "Whether this member leads, or finds the leader's uploads in its archive."),
    sample('key_missing', status.lacksKey, 'Whether the archive has no key, although it needs one.'),
    sample('buffer_bytes', status.tailBytes, 'Memory that holds entries until they are archived.'),
    sample('segments_total', status.segments, 'Log segments that this member uploaded.'),
    sample('bases_total', status.bases, 'Bases that this member uploaded.'),
    sample('uploaded_bytes_total', status.bytes, 'Bytes of entries and rows that this member uploaded.'),
    sample('gaps_total', status.gaps, 'Times that entries were left out of the archive.'),
    sample('failures_total', status.failures, 'Failed attempts to use the archive.'),
    ...REQUEST_KINDS.map((kind) => ({
      ...sample('requests_total', requests[kind], 'Requests of this member and its proofs to the archive.'),
      labels: { kind },
    })),
  ];
}
