import type { KubeClient } from '../../kube-client/client.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { EventLine } from '../page/contract.ts';
import { readPages } from './pages.ts';

/** The parts of a core/v1 Event that are shown. */
interface CoreEvent {
  readonly metadata: { readonly creationTimestamp?: string; readonly resourceVersion?: string };
  readonly involvedObject?: { readonly uid?: string };
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly count?: number;
  readonly lastTimestamp?: string | null;
  readonly eventTime?: string | null;
  readonly series?: { readonly count?: number; readonly lastObservedTime?: string } | null;
  readonly source?: { readonly component?: string };
  readonly reportingComponent?: string;
}

export interface Events {
  /** The events by object uid, newest first. */
  readonly byObject: ReadonlyMap<string, readonly EventLine[]>;
  /** Set if there are more events than were read. */
  readonly truncated?: { readonly shown: number; readonly total?: number };
}

/**
 * Reads the events of a namespace (all namespaces if empty) or of one object. Returns none if the user may not list
 * events.
 * Errors: StatusError.
 */
export async function readEvents(api: KubeClient, namespace: string, uid?: string): Promise<Events> {
  const scope = namespace === '' ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  const query = uid === undefined ? '' : `?${new URLSearchParams({ fieldSelector: `involvedObject.uid=${uid}` })}`;
  const { items, truncated } = await readPages(api, `/api/v1${scope}/events${query}`, {
    budget: { leftBytes: CONSOLE_LIMITS.eventBytes },
    keep: ({ items: events }: { readonly items?: readonly CoreEvent[] }) =>
      (events ?? []).map((event) => ({
        about: event.involvedObject?.uid ?? '',
        written: Number(event.metadata.resourceVersion ?? 0),
        line: lineOf(event),
      })),
  }).catch((error: unknown) => {
    if (error instanceof StatusError && error.status === 403) return { items: [], truncated: undefined };
    throw error;
  });
  const found = new Map<string, EventLine[]>();
  // Events within the same second are ordered by when they were written.
  for (const { about, line } of items.toSorted((a, b) => b.written - a.written)) {
    const lines = found.get(about);
    if (lines === undefined) found.set(about, [line]);
    else lines.push(line);
  }
  for (const [about, lines] of found) {
    lines.sort((a, b) => (a.lastSeen < b.lastSeen ? 1 : a.lastSeen > b.lastSeen ? -1 : 0));
    found.set(about, lines.slice(0, CONSOLE_LIMITS.maxEventsOfObject));
  }
  return { byObject: found, ...(truncated !== undefined && { truncated }) };
}

function lineOf(event: CoreEvent): EventLine {
  return {
    warning: event.type === 'Warning',
    reason: event.reason ?? '',
    message: event.message ?? '',
    count: event.series?.count ?? event.count ?? 1,
    lastSeen:
      event.series?.lastObservedTime ||
      event.lastTimestamp ||
      event.eventTime ||
      event.metadata.creationTimestamp ||
      '',
    source: event.source?.component || event.reportingComponent || '',
  };
}
