import { bytesOf, utf8Text } from '../base/bytes.ts';
import { StoreError, type StoreErrorCode } from '../base/store-error.ts';
import { decodeDefragmentResponse, KVService, LockService, type TxnRequest } from '../proto/gen/etcd.ts';
import { wireStatusOf } from '../rpc/errors.ts';
import { httpStatusOf } from '../rpc/gateway/http-status.ts';
import type { CallContext, MethodHandler, ResponseStream } from '../rpc/service.ts';
import { ETCD_WRITES } from './catalogue.ts';
import { connectionReset, InterceptedStream } from './etcd-stream.ts';
import type { InjectorLink, InterceptedCall, RequestFacts, StreamOrder } from './link.ts';
import { POSSIBLE_ERRORS } from './possible-errors.ts';
import type { ErrorCode } from './types.d.ts';

/** Returns a wrapper of etcd's methods that reports their calls as `user`'s and applies the injector's decisions. */
export function etcdInterceptor(link: InjectorLink, user: string): (handler: MethodHandler) => MethodHandler {
  return (handler) => {
    const verb = handler.path.slice(handler.path.lastIndexOf('/') + 1).toLowerCase();
    const factsOf = (request: Uint8Array | undefined): RequestFacts => ({
      user,
      api: 'etcd',
      verb,
      group: '',
      resource: '',
      subresource: '',
      namespace: '',
      ...subjectOf(verb, request),
      stream:
        handler.type === 'unary'
          ? undefined
          : handler.path.startsWith('/grpc.') || !WATCHES.includes(verb)
            ? 'other'
            : 'watch',
    });
    const stream = (
      request: Uint8Array | undefined,
      responses: ResponseStream<Uint8Array>,
      context: CallContext,
      serve: (stream: InterceptedStream) => Promise<void>,
    ): Promise<void> => {
      const between = new InterceptedStream(handler.path, responses, context);
      return admitted(
        link,
        { facts: factsOf(request), context, onOrder: (order) => between.follow(order) },
        async (call) => {
          await delivered(call, 200);
          await between.run(() => serve(between));
        },
      );
    };
    switch (handler.type) {
      case 'unary':
        return {
          ...handler,
          call: (request: Uint8Array, context: CallContext) =>
            admitted(link, { facts: factsOf(request), context }, (call) =>
              answered(call, handler.call(request, context)),
            ),
        };
      case 'server-stream':
        return {
          ...handler,
          call: (request: Uint8Array, responses: ResponseStream<Uint8Array>, context: CallContext) =>
            stream(request, responses, context, (to) => handler.call(request, to, to.context)),
        };
      case 'bidi':
        return {
          ...handler,
          call: (requests: AsyncIterable<Uint8Array>, responses: ResponseStream<Uint8Array>, context: CallContext) =>
            stream(undefined, responses, context, (to) => handler.call(to.arriving(requests), to, to.context)),
        };
    }
  };
}

const WATCHES: readonly string[] = ['watch', 'observe'];
/** The methods whose first field is a key or the name of a lock or election. */
const NAMED: readonly string[] = ['range', 'put', 'deleterange', 'lock', 'unlock', 'campaign', 'leader', 'observe'];

/** etcd's error in the situation that each code stands for. Conflicts are never aimed at etcd calls. */
const ERRORS: Readonly<Record<ErrorCode, StoreErrorCode>> = {
  403: 'AUTH_PERMISSION_DENIED',
  409: 'INTERNAL',
  429: 'TOO_MANY_REQUESTS',
  500: 'LEADER_CHANGED',
  503: 'NO_LEADER',
  504: 'TIMEOUT',
};

async function admitted<T>(
  link: InjectorLink,
  {
    facts,
    context: { signal },
    onOrder = () => undefined,
  }: { readonly facts: RequestFacts; readonly context: CallContext; readonly onOrder?: (order: StreamOrder) => void },
  serve: (call: InterceptedCall) => Promise<T>,
): Promise<T> {
  const call = link.begin(facts, onOrder);
  signal.addEventListener('abort', call.end, { once: true });
  if (signal.aborted) call.end();
  try {
    const admission = await call.admission;
    if (admission.type === 'reset') throw connectionReset();
    if (admission.type === 'serve') return await serve(call);
    await delivered(call, admission.code);
    const real = admission.realistic ? POSSIBLE_ERRORS[admission.code].ofEtcd : undefined;
    throw new StoreError(real ?? ERRORS[admission.code]);
  } finally {
    call.end();
  }
}

async function answered(call: InterceptedCall, serving: Promise<Uint8Array>): Promise<Uint8Array> {
  const response = await serving.catch(async (error: unknown) => {
    await delivered(call, httpStatusOf(wireStatusOf(error)?.code ?? -1));
    throw error;
  });
  await delivered(call, 200, revisionOf(response));
  return response;
}

/** Resolves when the response may be sent. Errors: those that a client sees when it is lost. */
async function delivered(call: InterceptedCall, code: number, revision?: number): Promise<void> {
  const delivery = await call.answer(revision === undefined ? { code } : { code, revision });
  if (delivery !== 'deliver') throw delivery === 'timeout' ? new StoreError('TIMEOUT') : connectionReset();
}

/** Every response of etcd starts with its header, which is the only field of a DefragmentResponse. */
const revisionOf = (response: Uint8Array): number | undefined =>
  decoded(decodeDefragmentResponse, response)?.header?.revision;

function subjectOf(verb: string, request: Uint8Array | undefined): Pick<RequestFacts, 'name' | 'isWrite'> {
  const txn = verb === 'txn' ? decoded(KVService.Txn.decodeRequest, request) : undefined;
  const key = txn === undefined ? (NAMED.includes(verb) ? firstField(request) : undefined) : keyOf(txn);
  return {
    name: utf8Text(key?.subarray(0, MAX_NAME_BYTES) ?? new Uint8Array()),
    isWrite: txn ? writes(txn) : ETCD_WRITES.includes(verb),
  };
}

const MAX_NAME_BYTES = 1024;

/** An UnlockRequest has a key as its first field, and no other. */
function firstField(request: Uint8Array | undefined): Uint8Array | undefined {
  return bytesOf(decoded(LockService.Unlock.decodeRequest, request)?.key ?? '');
}

function keyOf({ compare, success, failure }: TxnRequest): Uint8Array | undefined {
  const request = [...success, ...failure][0]?.request;
  if (compare[0] !== undefined || request === undefined) return bytesOf(compare[0]?.key ?? '');
  switch (request.case) {
    case 'requestRange':
      return bytesOf(request.requestRange.key);
    case 'requestPut':
      return bytesOf(request.requestPut.key);
    case 'requestDeleteRange':
      return bytesOf(request.requestDeleteRange.key);
    case 'requestTxn':
      return keyOf(request.requestTxn);
  }
}

const writes = ({ success, failure }: TxnRequest): boolean =>
  [...success, ...failure].some(({ request }) =>
    request?.case === 'requestTxn'
      ? writes(request.requestTxn)
      : request !== undefined && request.case !== 'requestRange',
  );

/** Returns undefined for a malformed message, which the method itself rejects. */
function decoded<T>(decode: (bytes: Uint8Array) => T, bytes: Uint8Array | undefined): T | undefined {
  try {
    return bytes === undefined ? undefined : decode(bytes);
  } catch {
    return undefined;
  }
}
