import { createHash } from 'node:crypto';
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { AwsV4Signer } from 'aws4fetch';
import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import type { Random } from '../../base/random.ts';
import { BodyTooLarge, readBody, receiveResponse } from '../../client/http-response.ts';
import { trustOptions } from '../../client/trust.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { ArchiveError, messageOf } from '../archive-error.ts';
import { S3_LIMITS } from '../limits.ts';
import type { S3Settings } from './s3-settings.ts';

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** The whole key; empty for the bucket. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: readonly Uint8Array[];
}

const ADVICE: ReadonlyMap<string, string> = new Map([
  ['PermanentRedirect', 'check AWS_REGION'],
  ['AuthorizationHeaderMalformed', 'check AWS_REGION'],
  ['RequestTimeTooSkewed', 'check the clock of this machine'],
]);

/** An error response. Only its status and code are kept, because S3's messages can quote credentials. */
export class S3Error extends ArchiveError {
  readonly status: number;
  readonly s3Code: string;

  constructor(what: string, status: number, document: string) {
    const code = /^\w{1,64}$/.exec(elementsOf(document, 'Code')[0] ?? '')?.[0] ?? '';
    const advice = ADVICE.get(status === 301 ? 'PermanentRedirect' : code);
    super('UNAVAILABLE', `${`${what}: S3 responded with ${status} ${code}`.trim()}${advice ? ` (${advice})` : ''}`);
    this.status = status;
    this.s3Code = code;
  }
}

const TOO_SLOW = 'the server did not respond in time';
const RETRIED_CODES = ['SlowDown', 'InternalError', 'RequestTimeout', 'ConditionalRequestConflict', 'OperationAborted'];

export interface S3Options {
  readonly clock: Clock;
  readonly random: Random;
  /** The attempts per request once the server has responded to any. */
  readonly attempts?: number | undefined;
}

/** Sends signed requests to one bucket, and retries those that fail temporarily. It follows no redirects. */
export class S3Client {
  readonly #settings: S3Settings;
  readonly #io: S3Options;
  readonly #agent: HttpAgent;
  readonly #closed = new AbortController();
  #attempts: number = S3_LIMITS.attempts;

  constructor(settings: S3Settings, io: S3Options) {
    this.#settings = settings;
    this.#io = io;
    this.#agent = settings.bucketUrl.startsWith('https:')
      ? new HttpsAgent({ keepAlive: true, ...trustOptions(settings.ca) })
      : new HttpAgent({ keepAlive: true });
  }

  /** Returns a successful response whose body the caller must consume or destroy. Errors: ArchiveError. */
  stream(request: S3Request): Promise<IncomingMessage> {
    return this.#retrying(request, (signal) => this.#send(request, signal));
  }

  /** Returns the body and ETag of a successful response. Errors: ArchiveError. */
  call(request: S3Request): Promise<{ readonly document: string; readonly etag: string }> {
    return this.#retrying(request, async (signal) => {
      const response = await this.#send(request, signal);
      const document = await textOf(response);
      // CompleteMultipartUpload can fail after it has sent the status 200.
      if (document.includes('<Error>')) throw new S3Error(this.#describe(request), 200, document);
      return { document, etag: response.headers.etag ?? '' };
    });
  }

  close(): void {
    this.#closed.abort();
    this.#agent.destroy();
  }

  async #retrying<T>(request: S3Request, attempt: (signal: CancelSignal) => Promise<T>): Promise<T> {
    const { clock, random } = this.#io;
    for (let count = 1; ; count++) {
      const overdue = new Cancellation();
      try {
        return await attempt(overdue).finally(clock.after(S3_LIMITS.attemptMs, () => overdue.abort()));
      } catch (error) {
        if (count >= this.#attempts || this.#closed.signal.aborted || !isTemporary(error)) {
          if (error instanceof ArchiveError) throw error;
          const advice = /self.signed|unable to (?:verify|get)/.test(messageOf(error)) ? ' (set AWS_CA_BUNDLE)' : '';
          const why = overdue.aborted ? TOO_SLOW : messageOf(error).trim();
          throw new ArchiveError('UNAVAILABLE', `${this.#describe(request)}: ${why}${advice}`);
        }
      }
      await sleep(clock, S3_LIMITS.firstRetryMs * 2 ** count * random.unit(), this.#closed.signal);
    }
  }

  async #send(request: S3Request, signal: CancelSignal): Promise<IncomingMessage> {
    const { method, key, query = {}, body = [] } = request;
    const { bucketUrl, region, credentials } = this.#settings;
    const search = Object.entries(query).map(([name, value]) => `${name}=${escaped(value)}`);
    const url = `${bucketUrl}${key.split('/').map(escaped).join('/')}${search.length > 0 ? '?' : ''}${search.join('&')}`;
    // The server checks this hash, so an object that was damaged on the way is not stored.
    const hash = body.reduce((all, piece) => all.update(piece), createHash('sha256')).digest('hex');
    const signed = await new AwsV4Signer({
      ...credentials(),
      method,
      url,
      region,
      service: 's3',
      headers: { ...request.headers, 'x-amz-content-sha256': hash },
      datetime: new Date(this.#io.clock.wallMs()).toISOString().replaceAll(/[:-]|\.\d{3}/g, ''),
    }).sign();
    if (this.#closed.signal.aborted) throw new ArchiveError('UNAVAILABLE', 'the archive is closed');
    const sizeBytes = body.reduce((sum, piece) => sum + piece.length, 0);
    const headers = { ...Object.fromEntries(signed.headers), ...(method !== 'GET' && { 'content-length': sizeBytes }) };
    const options = { method, headers, agent: this.#agent, timeout: S3_LIMITS.idleMs };
    const sent = (url.startsWith('https:') ? httpsRequest : httpRequest)(url, options);
    sent.on('timeout', () => sent.destroy(new Error(TOO_SLOW)));
    for (const piece of body) sent.write(piece);
    const { response } = await receiveResponse(sent.end(), { signal });
    this.#attempts = this.#io.attempts ?? S3_LIMITS.attempts;
    const status = response.statusCode ?? 0;
    if (status >= 200 && status < 300) return response;
    throw new S3Error(this.#describe(request), status, await textOf(response));
  }

  #describe({ method, key }: S3Request): string {
    return `${method} ${this.#settings.bucketUrl}${key}`;
  }
}

function isTemporary(error: unknown): boolean {
  if (!(error instanceof S3Error)) return !(error instanceof ArchiveError || error instanceof BodyTooLarge);
  return (error.status >= 500 && error.status !== 501) || error.status === 429 || RETRIED_CODES.includes(error.s3Code);
}

async function textOf(response: IncomingMessage): Promise<string> {
  return (await readBody(response, S3_LIMITS.documentBytes)).toString();
}

/** Percent-encodes all but the unreserved characters of RFC 3986, as the signature does. */
function escaped(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);
}

/** Returns the raw content of each element with this name. S3's documents do not nest an element in itself. */
export function elementsOf(document: string, name: string): readonly string[] {
  return document
    .split(`<${name}>`)
    .slice(1)
    .map((rest) => rest.slice(0, rest.indexOf(`</${name}>`)));
}

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** Returns the text of the first element with this name, if any. */
export function textIn(document: string, name: string): string | undefined {
  return elementsOf(document, name)[0]?.replaceAll(/&(#?)(\w+);/g, (all, isNumber: string, entity: string) => {
    if (isNumber === '') return ENTITIES[entity] ?? all;
    const codePoint = Number(`0${entity}`);
    return codePoint <= 0x10ffff ? String.fromCodePoint(codePoint) : all;
  });
}
