import { GrpcCode, type GrpcStatus } from '../../etcd-client/status.ts';
import { FieldKind, type HeaderField } from '../../net/http2/header-field.ts';
import { ErrorCode, StreamError } from '../../net/http2/protocol.ts';

/** The response to a call that is rejected before it reaches a service. */
export interface Refusal {
  readonly httpStatus: number;
  readonly status: GrpcStatus;
}

/** The parsed headers of a request. */
export interface RequestHead {
  readonly path: string;
  /** The client's timeout. */
  readonly timeoutMs: number | undefined;
  /** The compression algorithm, or empty for none. */
  readonly encoding: string;
  /** -1 if the header is absent. */
  readonly contentLength: number;
  /** The caller's custom metadata. */
  readonly metadata: readonly HeaderField[];
  readonly refusal: Refusal | undefined;
}

const NO_METADATA: readonly HeaderField[] = [];
const CONTENT_TYPE = 'application/grpc';

/** Scratch space for the header values by kind, reused for each request. */
const seenByKind: (string | undefined)[] = new Array(FieldKind.MALFORMED).fill(undefined);

/**
 * Parses the first `count` header fields of a request. Valid HTTP that is not gRPC gets a `refusal` with grpc-go's
 * message (internal/transport/http2_server.go).
 * Errors: StreamError PROTOCOL_ERROR if the request is malformed according to RFC 9113 §8.
 */
export function parseRequestHead(streamId: number, fields: readonly HeaderField[], count: number): RequestHead {
  const malformed = (what: string): StreamError => new StreamError(streamId, ErrorCode.PROTOCOL_ERROR, what);
  const seen = seenByKind;
  for (let kind = 0; kind < seen.length; kind++) seen[kind] = undefined; // fill() would call into the runtime
  let pseudoFields = 0;
  let metadata: HeaderField[] | undefined;
  for (let i = 0; i < count; i++) {
    const field = fields[i] as HeaderField;
    const { kind, value } = field;
    if (kind === FieldKind.MALFORMED) throw malformed(`malformed field ${field.name}`);
    if (kind === FieldKind.METADATA) {
      (metadata ??= []).push(field);
      continue;
    }
    if (kind <= FieldKind.AUTHORITY) {
      if (seen[kind] !== undefined) throw malformed(`two fields ${field.name}`);
      if (pseudoFields++ !== i) throw malformed('a pseudo-header after other fields');
    } else if (kind === FieldKind.TE && value !== 'trailers') {
      throw malformed('te is not trailers');
    }
    seen[kind] ??= value;
  }
  const method = seen[FieldKind.METHOD];
  const path = seen[FieldKind.PATH];
  if (method === undefined || seen[FieldKind.SCHEME] === undefined || path === undefined || path === '') {
    throw malformed('a pseudo-header is missing');
  }
  const timeout = seen[FieldKind.TIMEOUT];
  const timeoutMs = timeout === undefined ? undefined : parseTimeout(timeout);
  const encoding = seen[FieldKind.ENCODING];
  return {
    path,
    timeoutMs: typeof timeoutMs === 'string' ? undefined : timeoutMs,
    encoding: encoding === undefined || encoding === 'identity' ? '' : encoding,
    contentLength: contentLength(seen[FieldKind.CONTENT_LENGTH], malformed),
    metadata: metadata ?? NO_METADATA,
    refusal: refusalOf(method, seen[FieldKind.CONTENT_TYPE] ?? '', timeoutMs),
  };
}

function refusalOf(method: string, contentType: string, timeout: number | string | undefined): Refusal | undefined {
  if (!isGrpc(contentType)) {
    const text = `invalid gRPC request content-type ${JSON.stringify(contentType)}`;
    return { httpStatus: 415, status: { code: GrpcCode.INVALID_ARGUMENT, text } };
  }
  if (typeof timeout === 'string') {
    return { httpStatus: 400, status: { code: GrpcCode.INTERNAL, text: `malformed grpc-timeout: ${timeout}` } };
  }
  if (method !== 'POST') {
    const text = `Received a HEADERS frame with :method ${JSON.stringify(method)} which should be POST`;
    return { httpStatus: 405, status: { code: GrpcCode.INTERNAL, text } };
  }
  return undefined;
}

function isGrpc(contentType: string): boolean {
  if (contentType === CONTENT_TYPE) return true;
  return contentType.startsWith(`${CONTENT_TYPE}+`) || contentType.startsWith(`${CONTENT_TYPE};`);
}

const UNIT_MS: ReadonlyMap<string, number> = new Map([
  ['H', 3_600_000],
  ['M', 60_000],
  ['S', 1_000],
  ['m', 1],
  ['u', 1e-3],
  ['n', 1e-6],
]);

/** Returns a grpc-timeout in milliseconds, or grpc-go's error message. */
function parseTimeout(text: string): number | string {
  if (text.length < 2) return `transport: timeout string is too short: ${JSON.stringify(text)}`;
  if (text.length > 9) return `transport: timeout string is too long: ${JSON.stringify(text)}`;
  const unitMs = UNIT_MS.get(text.slice(-1));
  if (unitMs === undefined) return `transport: timeout unit is not recognized: ${JSON.stringify(text)}`;
  const digits = text.slice(0, -1);
  if (!/^\d+$/.test(digits)) return `strconv.ParseInt: parsing ${JSON.stringify(digits)}: invalid syntax`;
  return Number(digits) * unitMs;
}

function contentLength(text: string | undefined, malformed: (what: string) => StreamError): number {
  if (text === undefined) return -1;
  if (!/^\d{1,15}$/.test(text)) throw malformed('a malformed content-length');
  return Number(text);
}
