import { createHash, getFips } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { XmlElement } from '@rgrove/parse-xml';
import { AwsV4Signer } from 'aws4fetch';
import { Backoff } from '../../base/backoff.ts';
import { Cancellation } from '../../base/cancel.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { readBody } from '../../net/http-response.ts';
import { ArchiveError } from '../archive-error.ts';
import { S3_LIMITS } from '../limits.ts';
import type { RequestCounts } from '../object-store.ts';
import { type Attempt, runAttempts } from './s3-attempts.ts';
import { S3CredentialSource } from './s3-credentials.ts';
import { type Failed, isTemporary, S3Error } from './s3-error.ts';
import type { S3Settings } from './s3-settings.ts';
import { S3Transport, slicesOf } from './s3-transport.ts';
import { parseDocument } from './s3-xml.ts';

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** The whole key; empty for the bucket. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: readonly Uint8Array[];
  /** Starts no second attempt beside a stalled one. A POST never does, because it is not idempotent. */
  readonly isExclusive?: boolean;
  /** How long the server may be silent, if that is longer than usual. */
  readonly idleMs?: number;
  /** Outlasts an outage of the server or of the credentials, for `patienceMs`. */
  readonly isPatient?: boolean;
}

export interface S3Result {
  /** Undefined unless the body is XML. */
  readonly document: XmlElement | undefined;
  readonly etag: string;
  /** Whether two attempts ran at once. */
  readonly hasOverlapped: boolean;
}

export interface S3Options {
  readonly clock: Clock;
  readonly random: Random;
  /** The attempts per request once the server has responded to any. */
  readonly attempts?: number | undefined;
  /** Counts each attempt, page and part. */
  readonly requests?: RequestCounts;
}

const KIND_OF = { GET: 'get', PUT: 'put', POST: 'put', DELETE: 'delete' } as const;
const EXPIRED_CODES = ['ExpiredToken', 'InvalidToken', 'TokenRefreshRequired', 'InvalidAccessKeyId'];

/**
 * Sends signed requests to one bucket, and retries those that fail temporarily or stall. A redirect changes only the
 * region: the address follows from the settings, so no response can send credentials or data to another server.
 */
export class S3Client {
  readonly #settings: S3Settings;
  readonly #io: S3Options;
  readonly #transport: S3Transport;
  readonly #credentials: S3CredentialSource;
  readonly #closed = new Cancellation();
  #attempts: number = S3_LIMITS.attempts;
  #region: string;

  constructor(settings: S3Settings, io: S3Options) {
    this.#settings = settings;
    this.#io = io;
    this.#region = settings.region;
    this.#transport = new S3Transport(settings, io.clock);
    this.#credentials = new S3CredentialSource(settings, { transport: this.#transport, clock: io.clock });
  }

  /** Returns a successful response whose body the caller must consume or destroy. Errors: ArchiveError. */
  async stream(request: S3Request): Promise<IncomingMessage> {
    return (await this.#perform(request, async (response) => ({ response }))).response;
  }

  /** Returns the content of a successful response. Errors: ArchiveError. */
  async call(request: S3Request): Promise<S3Result> {
    const backoff = new Backoff(S3_LIMITS.patientRetry);
    let untilMs: number | undefined;
    for (;;) {
      try {
        return await this.#call(request);
      } catch (error) {
        untilMs ??= this.#io.clock.nowMs() + S3_LIMITS.patienceMs;
        if (request.isPatient !== true || !mayPass(error) || !(await this.pause(backoff, untilMs))) throw error;
      }
    }
  }

  /** Waits before a further attempt. Returns false instead if the time is over, or if the client is closed. */
  async pause(backoff: Backoff, untilMs: number): Promise<boolean> {
    const { clock } = this.#io;
    if (clock.nowMs() >= untilMs) return false;
    await sleep(clock, backoff.nextMs(), this.#closed);
    return !this.#closed.aborted;
  }

  #call(request: S3Request): Promise<S3Result> {
    return this.#perform(request, async (response) => {
      const text = await textOf(response);
      const document = await parseDocument(text);
      // CompleteMultipartUpload can fail after it has sent the status 200.
      if (document?.name === 'Error' || text.includes('<Error>'))
        throw new S3Error(this.#failed(request), response, document);
      return { document, etag: response.headers.etag ?? '' };
    });
  }

  close(): void {
    this.#closed.abort();
    this.#credentials.close();
    this.#transport.close();
  }

  /** Makes the attempts of a request. It starts over once for another region, and once for new credentials. */
  async #perform<T>(
    request: S3Request,
    read: (response: IncomingMessage) => Promise<T>,
  ): Promise<T & { hasOverlapped: boolean }> {
    const { clock, random } = this.#io;
    const hashed = { ...request, headers: { ...request.headers, ...(await checksumsOf(request, clock)) } };
    const mayOverlap = request.method !== 'POST' && request.isExclusive !== true;
    const options = { clock, random, mayOverlap, closed: this.#closed, limit: () => this.#attempts };
    let hasOverlapped = false;
    let isRedirected = false;
    let isRenewed = false;
    for (;;) {
      const region = this.#region;
      const send = async (attempt: Attempt): Promise<T> => {
        hasOverlapped ||= attempt.isOverlapping;
        return read(await this.#send(hashed, { region, attempt }));
      };
      try {
        return { ...(await runAttempts(send, options)), hasOverlapped };
      } catch (error) {
        if (!(error instanceof S3Error))
          throw error instanceof ArchiveError ? error : this.#unreachable(request, error);
        if (!isRedirected && error.region !== undefined && error.region !== region)
          [this.#region, isRedirected] = [error.region, true];
        else if (!isRenewed && EXPIRED_CODES.includes(error.s3Code) && this.#credentials.forget()) isRenewed = true;
        else throw error;
      }
    }
  }

  async #send(
    request: S3Request,
    { region, attempt }: { readonly region: string; readonly attempt: Attempt },
  ): Promise<IncomingMessage> {
    const { method, key, query = {}, headers = {}, body = [] } = request;
    const search = Object.entries(query).map(([name, value]) => `${name}=${escaped(value)}`);
    const path = `${key.split('/').map(escaped).join('/')}${search.length > 0 ? '?' : ''}${search.join('&')}`;
    const url = this.#settings.bucketUrlIn(region) + path;
    const signed = await new AwsV4Signer({
      ...(await this.#credentials.get()),
      method,
      url,
      region,
      service: 's3',
      headers,
      datetime: new Date(this.#io.clock.wallMs()).toISOString().replaceAll(/[:-]|\.\d{3}/g, ''),
    }).sign();
    const sent = {
      method,
      url: new URL(url),
      headers: Object.fromEntries(signed.headers),
      body,
      idleMs: request.idleMs,
    };
    if (this.#io.requests !== undefined) this.#io.requests[key === '' ? 'list' : KIND_OF[method]]++;
    const response = await this.#transport.send(sent, attempt);
    this.#attempts = this.#io.attempts ?? S3_LIMITS.attempts;
    const status = response.statusCode ?? 0;
    if (status >= 200 && status < 300) return response;
    throw new S3Error(this.#failed(request), response, await parseDocument(await textOf(response)));
  }

  #unreachable(request: S3Request, error: unknown): ArchiveError {
    const advice = /self.signed|unable to (?:verify|get)/.test(messageOf(error)) ? ' (set AWS_CA_BUNDLE)' : '';
    return new ArchiveError('UNAVAILABLE', `${this.#describe(request)}: ${messageOf(error).trim()}${advice}`);
  }

  #failed(request: S3Request): Failed {
    return { what: this.#describe(request), permission: permissionOf(request, this.#settings.prefix) };
  }

  #describe({ method, key }: S3Request): string {
    return `${method} ${this.#settings.bucketUrlIn(this.#region)}${key}`;
  }
}

/** Reports whether the cause of a failed request may end by itself. Without a response, that is always so. */
function mayPass(error: unknown): boolean {
  if (!(error instanceof S3Error)) return true;
  return (isTemporary(error) && error.status !== 409) || EXPIRED_CODES.includes(error.s3Code);
}

/** A listing's URL has only the bucket, so the prefix, which a policy may restrict, is named here. */
function permissionOf({ method, key, query }: S3Request, prefix: string): string {
  if (key === '') return prefix === '' ? 's3:ListBucket' : `s3:ListBucket for the prefix ${prefix}`;
  if (method === 'DELETE') return query?.['uploadId'] === undefined ? 's3:DeleteObject' : 's3:AbortMultipartUpload';
  return method === 'GET' ? 's3:GetObject' : 's3:PutObject';
}

/**
 * Returns the headers with which the server rejects a body that was damaged on the way. A bucket with Object Lock
 * requires a checksum besides that of the signature, and MD5 is the one that every server accepts.
 */
async function checksumsOf({ method, body = [] }: S3Request, clock: Clock): Promise<Record<string, string>> {
  const sha256 = createHash('sha256');
  // OpenSSL has no MD5 in FIPS mode.
  const md5 = method === 'PUT' && getFips() === 0 ? createHash('md5') : undefined;
  let sinceTurnBytes = 0;
  for (const slice of slicesOf(body, S3_LIMITS.stepBytes)) {
    if (sinceTurnBytes >= S3_LIMITS.stepBytes) {
      await clock.turn();
      sinceTurnBytes = 0;
    }
    sha256.update(slice);
    md5?.update(slice);
    sinceTurnBytes += slice.length;
  }
  return { 'x-amz-content-sha256': sha256.digest('hex'), ...(md5 && { 'content-md5': md5.digest('base64') }) };
}

async function textOf(response: IncomingMessage): Promise<string> {
  return (await readBody(response, S3_LIMITS.documentBytes)).toString();
}

/** Percent-encodes all but the unreserved characters of RFC 3986, as the signature does. */
function escaped(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);
}
