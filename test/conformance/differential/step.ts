import type { Method } from '../../../proto/method.ts';
import { framed } from '../../rpc/raw-grpc.ts';
import type { Difference } from './differences.ts';

/** Presents one message of a response, fully decoded. */
export type Show = (message: Uint8Array) => object;

interface Common {
  readonly name: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly show: Show;
  /** Set where the two are meant to differ: our response is then compared with its transformation of etcd's. */
  readonly differs: Difference | undefined;
  /** Set where they may differ, and need not. */
  readonly mayDiffer: Difference | undefined;
  /** The member that receives the request: 0 is the leader. */
  readonly member: number;
}

/** One request, sent whole and half-closed; the result is everything received until the call ends. */
export interface Ask extends Common {
  readonly kind: 'ask';
  /** With valid or invalid gRPC framing. */
  readonly body: Uint8Array;
}

/** A conversation on a stream, line by line. */
export interface Talk extends Common {
  readonly kind: 'talk';
  readonly lines: readonly Line[];
}

/** An event on a stream. */
export type Line =
  | { readonly type: 'send'; readonly body: Uint8Array }
  /** Waits for that many more messages. */
  | { readonly type: 'await'; readonly count: number }
  /** Waits for a period in which nothing may arrive. */
  | { readonly type: 'silence'; readonly forMs: number }
  /** Makes another call in the meantime. */
  | { readonly type: 'ask'; readonly ask: Ask }
  | { readonly type: 'halfClose' }
  /** Waits for the server to end the stream. */
  | { readonly type: 'end' };

export type Step = Ask | Talk;

/** The options of a step. */
export interface StepOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly differs?: Difference;
  readonly mayDiffer?: Difference;
  readonly member?: number;
}

type Coded<Request, Response> = Pick<Method<Request, Response>, 'path' | 'encodeRequest' | 'decodeResponse'>;

/** One request of a method. */
export function ask<Request, Response extends object>(
  name: string,
  method: Coded<Request, Response>,
  request: Request,
  options: StepOptions = {},
): Ask {
  return askBytes(name, method, framed(method.encodeRequest(request)), options);
}

/** Calls a method with one body of any content. */
export function askBytes<Request, Response extends object>(
  name: string,
  method: Coded<Request, Response>,
  body: Uint8Array,
  options: StepOptions = {},
): Ask {
  return { kind: 'ask', name, path: method.path, body, show: method.decodeResponse, ...common(options) };
}

/** A conversation on a stream of a method. */
export function talk<Request, Response extends object>(
  name: string,
  method: Coded<Request, Response>,
  lines: readonly (Line | Request)[],
  options: StepOptions = {},
): Talk {
  const said = lines.map((line) =>
    isLine(line) ? line : ({ type: 'send', body: framed(method.encodeRequest(line)) } as const),
  );
  return { kind: 'talk', name, path: method.path, lines: said, show: method.decodeResponse, ...common(options) };
}

export const hear = (count: number): Line => ({ type: 'await', count });
export const silence = (forMs = 200): Line => ({ type: 'silence', forMs });
export const meanwhile = (step: Ask): Line => ({ type: 'ask', ask: step });
export const halfClose: Line = { type: 'halfClose' };
export const ended: Line = { type: 'end' };

function isLine(line: unknown): line is Line {
  return typeof line === 'object' && line !== null && 'type' in line && typeof line.type === 'string';
}

function common({
  headers = {},
  differs,
  mayDiffer,
  member = 0,
}: StepOptions): Pick<Common, 'headers' | 'differs' | 'mayDiffer' | 'member'> {
  return { headers, differs, mayDiffer, member };
}
