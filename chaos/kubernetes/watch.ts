import { type KubeObject, type KubeStatus, objectOf, parseFields, statusOf } from './object.ts';
import type { StreamEnd } from './transport.ts';

/** An event of a watch stream. */
export type WatchMessage =
  | { readonly type: 'event'; readonly kind: EventKind; readonly object: KubeObject }
  /** All events up to `resourceVersion` were delivered. `endsInitial` marks the end of the initial state. */
  | { readonly type: 'bookmark'; readonly resourceVersion: number; readonly endsInitial: boolean };

export type EventKind = 'ADDED' | 'MODIFIED' | 'DELETED';

/** How a watch ended. */
export type WatchClose =
  /** The watch timed out, or the API server stopped. */
  | { readonly type: 'ended' }
  /** The API server returned an error, as an ERROR event or instead of the stream. */
  | { readonly type: 'refused'; readonly status: KubeStatus; readonly isEvent: boolean }
  | { readonly type: 'broken'; readonly why: string }
  /** The stream had a line that is not an event. */
  | { readonly type: 'garbled'; readonly line: string };

export interface KubeWatch {
  readonly query: Readonly<Record<string, string>>;
  readonly onMessage: (message: WatchMessage) => void;
}

const INITIAL_EVENTS_END = 'k8s.io/initial-events-end';

/** Reads a watch: JSON values, one a line. Source: Kubernetes API, WatchEvent. */
export async function watchLines(
  { onMessage }: KubeWatch,
  open: (onLine: (line: string) => void) => Promise<StreamEnd>,
): Promise<WatchClose> {
  let error: WatchClose | undefined;
  const end = await open((line) => {
    // Nothing may follow an ERROR. Anything that does is ignored.
    if (error !== undefined) return;
    const message = parseMessage(line);
    if (message === undefined) error = { type: 'garbled', line: line.slice(0, 200) };
    else if (message.type === 'error') error = { type: 'refused', status: message.status, isEvent: true };
    else onMessage(message);
  });
  if (error !== undefined) return error;
  switch (end.type) {
    case 'ended':
      return end;
    case 'failed':
      return { type: 'broken', why: end.why };
    case 'refused':
      return { type: 'refused', status: statusOf(parseFields(end.body), end.status), isEvent: false };
  }
}

/** Describes an end of a watch that kube-apiserver never causes. */
export function findOddity({ query }: KubeWatch, close: WatchClose): string | undefined {
  if (close.type === 'garbled') return `a watch sent ${JSON.stringify(close.line)}`;
  const isResumed = Number(query['resourceVersion']) > 0 && query['sendInitialEvents'] === undefined;
  if (!isResumed || close.type !== 'refused' || !close.isEvent || close.status.code === 410) return undefined;
  return `a resumed watch sent the error ${close.status.code}: ${close.status.message}`;
}

function parseMessage(
  line: string,
): WatchMessage | { readonly type: 'error'; readonly status: KubeStatus } | undefined {
  const fields = parseFields(line);
  const kind = fields?.['type'];
  if (kind === 'ERROR') return { type: 'error', status: statusOf(fields?.['object'], 500) };
  const object = objectOf(fields?.['object']);
  if (object === undefined) return undefined;
  switch (kind) {
    case 'BOOKMARK':
      return {
        type: 'bookmark',
        resourceVersion: object.resourceVersion,
        endsInitial: object.annotations[INITIAL_EVENTS_END] === 'true',
      };
    case 'ADDED':
    case 'MODIFIED':
    case 'DELETED':
      return { type: 'event', kind, object };
    default:
      return undefined;
  }
}
