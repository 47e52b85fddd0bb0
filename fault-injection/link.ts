import type { ErrorCode, RecordedRequest } from './types.d.ts';

/**
 * The injector as a server's interceptor sees it. Interceptors only report requests and follow instructions, so that
 * matches are counted in one place for all instances. Everything that crosses this interface is JSON.
 */
export interface InjectorLink {
  /** Reports a request's arrival. `onOrder` is called for a stream, possibly before the admission resolves. */
  begin(request: RequestFacts, onOrder: (order: StreamOrder) => void): InterceptedCall;
}

export interface InterceptedCall {
  /** Resolves when the request may proceed. */
  readonly admission: Promise<Admission>;
  /** Reports the result, and resolves when the response may be sent. */
  answer(result: RequestResult): Promise<Delivery>;
  /** Reports that the response is complete or the client is gone, which ends all waits. Further calls do nothing. */
  end(): void;
}

export type RequestFacts = Pick<
  RecordedRequest,
  'user' | 'api' | 'verb' | 'isWrite' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name'
> & {
  /** `resumed` is a watch that starts after a revision, `watch` any other, and `other` a stream of another kind. */
  readonly stream?: 'watch' | 'resumed' | 'other' | undefined;
  /** The oldest revision that a read accepts. Undefined if it must be consistent or exact. */
  readonly acceptsRevision?: number | undefined;
  /** The store's key of the object that a Kubernetes write names. */
  readonly key?: string | undefined;
  /** How the API server treats a Kubernetes request. */
  readonly handling?: {
    readonly by: 'store' | 'aggregated-server' | 'other';
    /** Whether the user is exempt from priority and fairness. */
    readonly isExempt: boolean;
    readonly isLongRunning: boolean;
  };
};

export type RequestResult = { readonly code: number } & Partial<
  Pick<RecordedRequest, 'name' | 'generateName' | 'revision' | 'isConditional'>
>;

export type Admission =
  /** With `rewritesFirst`, the link gives the object a new revision, for an injector that cannot reach the store. */
  | { readonly type: 'serve'; readonly staleRevision?: number; readonly rewritesFirst?: true }
  | {
      readonly type: 'fail';
      readonly code: ErrorCode;
      readonly retryAfterSeconds?: number | undefined;
      readonly realistic?: boolean | undefined;
    }
  | { readonly type: 'reset' };

export type Delivery = 'deliver' | 'reset' | 'timeout';

export type StreamOrder =
  /** `delay` is the time that each message is held back. With `isCutOff`, the client's messages do not arrive either. */
  | { readonly type: 'pace'; readonly delay: number | 'hold'; readonly isCutOff: boolean }
  | { readonly type: 'cut' }
  | { readonly type: 'expire' };
