import type { IncomingMessage } from 'node:http';
import type { XmlElement } from '@rgrove/parse-xml';
import { BodyTooLarge } from '../../net/http-response.ts';
import { ArchiveError } from '../archive-error.ts';
import { isRegion } from './s3-settings.ts';
import { textIn } from './s3-xml.ts';

const ADVICE: ReadonlyMap<string, string> = new Map([
  ['PermanentRedirect', 'check AWS_REGION and the endpoint'],
  ['AuthorizationHeaderMalformed', 'check AWS_REGION and the endpoint'],
  ['RequestTimeTooSkewed', 'check the clock of this machine'],
]);
const RETRIED_CODES = ['SlowDown', 'InternalError', 'RequestTimeout', 'ConditionalRequestConflict', 'OperationAborted'];
/** The statuses with which S3 rejects a request for the wrong region. */
const REGION_STATUSES = [301, 307, 400];

/** A request, and the permission that it needs, in words. */
export interface Failed {
  readonly what: string;
  readonly permission: string;
}

/** An error response. Its message is not kept, because S3's messages can quote credentials. */
export class S3Error extends ArchiveError {
  readonly status: number;
  readonly s3Code: string;
  /** The bucket's region, if the response may be about a wrong one. */
  readonly region: string | undefined;

  constructor(
    { what, permission }: Failed,
    { statusCode: status = 0, headers }: IncomingMessage,
    document: XmlElement | undefined,
  ) {
    const code = /^[\w.]{1,64}$/.exec(textIn(document, 'Code') ?? '')?.[0] ?? '';
    const advice =
      code === 'AccessDenied' ? `it needs ${permission}` : ADVICE.get(status === 301 ? 'PermanentRedirect' : code);
    super('UNAVAILABLE', `${`${what}: S3 responded with ${status} ${code}`.trim()}${advice ? ` (${advice})` : ''}`);
    this.status = status;
    this.s3Code = code;
    const region = String(headers['x-amz-bucket-region'] ?? textIn(document, 'Region') ?? '');
    this.region = REGION_STATUSES.includes(status) && isRegion(region) ? region : undefined;
  }
}

/** Reports whether the same request may succeed if it is repeated. */
export function isTemporary(error: unknown): boolean {
  if (!(error instanceof S3Error)) return !(error instanceof ArchiveError || error instanceof BodyTooLarge);
  return (error.status >= 500 && error.status !== 501) || error.status === 429 || RETRIED_CODES.includes(error.s3Code);
}

/**
 * Reports whether a response may mean that an object does not exist. Some servers, such as Ceph, deny access to a missing
 * object if the caller may list only a prefix of the bucket.
 */
export const mayHideAbsence = (error: unknown): boolean =>
  error instanceof S3Error && error.status === 403 && ['AccessDenied', 'Forbidden', ''].includes(error.s3Code);

/** Reports whether a response may mean that the server has no conditional writes. Servers differ in status and code. */
export function mayRejectCondition({ status, s3Code }: S3Error): boolean {
  if (status === 501 || /NotImplemented|NotSupported|Unsupported/i.test(s3Code)) return true;
  return (
    (status === 400 || status === 405) &&
    /^(?:Invalid(?:Argument|Request|Header\w*)|BadRequest|MethodNotAllowed|)$/.test(s3Code)
  );
}
