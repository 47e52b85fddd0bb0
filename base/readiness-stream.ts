/** The stream in which an API server announces its readiness: one `Announcement` per line, as JSON. */

/** A request for /readyz that accepts this type first gets the stream. Other servers respond as usual. */
export const READINESS_STREAM = 'application/vnd.keelson.readiness+jsonl';

/** A server announces each change, and repeats its state at this interval. Balancers of other releases rely on it. */
export const ANNOUNCE_INTERVAL_MS = 3_000;

/** A header that differs in every run. Its changes alone are not announced. */
export const AGES_HEADER = 'keelson-ages';

/** The result of one run of the checks. */
export interface Announcement {
  /** The status of /readyz, the lines of its failed checks, and its headers for balancers. */
  readonly status: number;
  readonly text: string;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly tookMs: number;
  /** For how long before this run every run has passed without delay. */
  readonly steadyMs: number;
  /** The ports and addresses of the EndpointSlice default/kubernetes, if the client may read it. */
  readonly slice?: object | undefined;
}

/** Returns undefined for a line that is no announcement. */
export function parseAnnouncement(line: string): Announcement | undefined {
  try {
    const { status, text, headers, tookMs, steadyMs, slice } = JSON.parse(line);
    const hasNumbers = [status, tookMs, steadyMs].every((value) => Number.isInteger(value) && value >= 0);
    if (!hasNumbers || typeof text !== 'string') return undefined;
    return { status, text, headers: { ...headers }, tookMs, steadyMs, slice };
  } catch {
    return undefined;
  }
}
