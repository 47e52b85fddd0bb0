import { type KubeClient, type ListMetadata, successOf, truncationOf } from '../../kube-client/client.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { EventLine } from '../page/contract.ts';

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
  const query = new URLSearchParams({ limit: String(CONSOLE_LIMITS.maxEvents) });
  if (uid !== undefined) query.set('fieldSelector', `involvedObject.uid=${uid}`);
  const answer = await api.send({ path: `/api/v1${scope}/events?${query}` });
  const found = new Map<string, EventLine[]>();
  if (answer.status === 403) return { byObject: found };
  const list = successOf(answer) as { readonly metadata?: ListMetadata; readonly items?: readonly CoreEvent[] };
  // Events within the same second are ordered by when they were written.
  const written = ({ metadata }: CoreEvent): number => Number(metadata.resourceVersion ?? 0);
  const items = [...(list.items ?? [])];
  for (const event of items.sort((a, b) => written(b) - written(a))) {
    const about = event.involvedObject?.uid ?? '';
    const lines = found.get(about);
    if (lines === undefined) found.set(about, [lineOf(event)]);
    else lines.push(lineOf(event));
  }
  for (const [about, lines] of found) {
    lines.sort((a, b) => (a.lastSeen < b.lastSeen ? 1 : a.lastSeen > b.lastSeen ? -1 : 0));
    found.set(about, lines.slice(0, CONSOLE_LIMITS.maxEventsOfObject));
  }
  const truncated = truncationOf(list.metadata, items.length);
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
