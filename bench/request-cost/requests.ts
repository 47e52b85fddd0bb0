/** One request to an API server. A body that is not a string is sent as JSON. */
export interface CostRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH';
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
}

/** One way in which a request can grow. */
export interface Dimension {
  readonly name: string;
  /** The smaller size; the larger one is ten times that. */
  readonly size: number;
  /** The status code of the measured request. */
  readonly code: number;
  /** Returns the requests that prepare a measurement, and last the measured one, which must be repeatable. */
  requests(size: number, name: string): readonly CostRequest[];
}

export const times = <T>(size: number, make: (i: number) => T): T[] => Array.from({ length: size }, (_, i) => make(i));

export const keys = <T>(size: number, value: T, prefix = 'k'): Record<string, T> =>
  Object.fromEntries(times(size, (i) => [`${prefix}${i}`, value]));

export const post = (path: string, body: unknown): CostRequest => ({ method: 'POST', path, body });
export const put = (path: string, body: unknown): CostRequest => ({ method: 'PUT', path, body });

export const patch = (type: 'json' | 'merge' | 'strategic-merge', path: string, body: unknown): CostRequest => ({
  method: 'PATCH',
  path,
  body,
  contentType: `application/${type}-patch+json`,
});

export const apply = (path: string, manager: string, body: unknown): CostRequest => ({
  method: 'PATCH',
  path: `${path}?fieldManager=${manager}`,
  body,
  contentType: 'application/apply-patch+yaml',
});

export const dryRun = (request: CostRequest): CostRequest => ({
  ...request,
  path: `${request.path}${request.path.includes('?') ? '&' : '?'}dryRun=All`,
});
