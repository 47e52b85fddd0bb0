import { Backoff } from '../../base/backoff.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Clock } from '../../io/interfaces.ts';
import { ArchiveError } from '../archive-error.ts';
import { S3_LIMITS } from '../limits.ts';
import type { ByteRange, ObjectStore, Pieces, StoredObject } from '../object-store.ts';
import { S3Client, type S3Options, type S3Request } from './s3-client.ts';
import { mayHideAbsence, mayRejectCondition, S3Error } from './s3-error.ts';
import type { S3Settings } from './s3-settings.ts';
import { childrenOf, textIn } from './s3-xml.ts';

/** Objects below a prefix of an S3 bucket. */
export class S3Store implements ObjectStore {
  readonly #client: S3Client;
  readonly #clock: Clock;
  readonly #prefix: string;
  readonly #pageKeys: number;
  readonly #encryption: S3Settings['encryption'];
  #hasConditions = true;
  /** Whether the server was seen to reject a write to an existing object. */
  #keepsObjects = false;

  constructor(settings: S3Settings, options: S3Options & { readonly pageKeys?: number }) {
    this.#client = new S3Client(settings, options);
    this.#clock = options.clock;
    this.#pageKeys = options.pageKeys ?? S3_LIMITS.pageKeys;
    this.#prefix = settings.prefix;
    this.#encryption = settings.encryption;
  }

  async put(name: string, content: Pieces): Promise<void> {
    const key = this.#prefix + name;
    const startMs = this.#clock.nowMs();
    let body: Uint8Array[] = [];
    let heldBytes = 0;
    let uploadId: string | undefined;
    const parts: string[] = [];
    const sendPart = async (): Promise<void> => {
      uploadId ??= await this.#beginUpload(key);
      const partNumber = String(parts.length + 1);
      const part = { method: 'PUT', key, query: { partNumber, uploadId }, body, isPatient: parts.length > 0 } as const;
      const { etag } = await this.#client.call(part);
      parts.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${etag}</ETag></Part>`);
      [body, heldBytes] = [[], 0];
    };
    let isComplete = false;
    try {
      for await (const piece of content) {
        // Parts have exactly the same size, which some servers require.
        for (let rest = piece; rest.length > 0; ) {
          if (heldBytes === S3_LIMITS.partBytes) await sendPart();
          const taken = rest.subarray(0, S3_LIMITS.partBytes - heldBytes);
          body.push(taken);
          heldBytes += taken.length;
          rest = rest.subarray(taken.length);
        }
      }
      if (uploadId === undefined) {
        await this.#create({ method: 'PUT', key, headers: this.#encryption, body });
        return;
      }
      await sendPart();
      const list = Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`);
      const completion = {
        method: 'POST',
        key,
        query: { uploadId },
        body: [list],
        idleMs: S3_LIMITS.completionMs,
        isPatient: true,
      } as const;
      isComplete = await this.#create(completion).catch(async (error: unknown) => {
        if (!(error instanceof S3Error)) throw error;
        // An attempt whose response was lost may have completed the upload, or may still be assembling the object.
        const tookMs = Math.min(S3_LIMITS.completionMs, this.#clock.nowMs() - startMs);
        const waitMs = Math.max(S3_LIMITS.leastAppearMs, tookMs);
        if (error.s3Code === 'NoSuchUpload' && (await this.#appears(name, waitMs))) return true;
        // After a conflict with another request for the key, only a new upload can succeed.
        if (error.status === 409 && (await this.#appears(name, 0))) return false;
        throw error;
      });
    } finally {
      if (uploadId !== undefined && !isComplete)
        await this.#client.call({ method: 'DELETE', key, query: { uploadId } }).catch(() => undefined);
    }
  }

  /** Streams an object. A download that breaks off continues where it stopped. */
  async *get(name: string, range?: ByteRange): AsyncGenerator<Uint8Array, void> {
    let offset = range?.start ?? 0;
    for (let failures = 0; ; failures++) {
      const isPart = offset > 0 || range !== undefined;
      const headers = isPart ? { range: `bytes=${offset}-${range === undefined ? '' : range.end - 1}` } : {};
      try {
        const response = await this.#client.stream({ method: 'GET', key: this.#prefix + name, headers });
        if (isPart && response.statusCode !== 206) response.destroy(new Error('the server ignores ranges'));
        for await (const piece of response as AsyncIterable<Buffer>) {
          offset += piece.length;
          failures = 0;
          yield piece;
        }
        return;
      } catch (error) {
        if (await this.#isMissing(name, error)) throw new ArchiveError('MISSING', `${name} is missing`);
        // The listing may have seen an object that was created after the response.
        if (mayHideAbsence(error) && failures === 0) continue;
        if (error instanceof S3Error && error.s3Code === 'InvalidObjectState')
          throw new ArchiveError('MISSING', `${name} is in cold storage; restore it in S3 before it can be read`);
        if (error instanceof ArchiveError) throw error;
        if (failures >= S3_LIMITS.attempts) throw new ArchiveError('UNAVAILABLE', `${name}: ${messageOf(error)}`);
      }
    }
  }

  async list(prefix: string, after?: string, limit = Number.POSITIVE_INFINITY): Promise<readonly StoredObject[]> {
    const found = new Map<string, StoredObject>();
    let position: Readonly<Record<string, string>> = after === undefined ? {} : { 'start-after': this.#prefix + after };
    const pageKeys = String(Math.min(limit, this.#pageKeys));
    for (let emptyPages = 0; ; ) {
      const known = found.size;
      const query = { 'list-type': '2', 'max-keys': pageKeys, prefix: this.#prefix + prefix, ...position };
      const { document } = await this.#client.call({ method: 'GET', key: '', query });
      if (document?.name !== 'ListBucketResult') throw new ArchiveError('UNAVAILABLE', 'the endpoint is not S3');
      const objects = childrenOf(document, 'Contents');
      for (const object of objects) {
        const name = textIn(object, 'Key')?.slice(this.#prefix.length) ?? '';
        found.set(name, { name, sizeBytes: Number(textIn(object, 'Size')) });
      }
      const isLast = textIn(document, 'IsTruncated') !== 'true';
      if (isLast || found.size >= limit) {
        // Some servers ignore start-after.
        const wanted = [...found.values()].filter(({ name }) => name > (after ?? ''));
        if (isLast || wanted.length >= limit) return wanted.sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, limit);
      }
      const token = textIn(document, 'NextContinuationToken');
      emptyPages = objects.length > 0 ? 0 : emptyPages + 1;
      const isStuck = objects.length > 0 ? found.size === known : emptyPages > S3_LIMITS.emptyPages;
      if (token === undefined || token === position['continuation-token'] || isStuck)
        throw new ArchiveError('UNAVAILABLE', 'the S3 server did not continue a listing');
      position = { 'continuation-token': token };
    }
  }

  async remove(name: string): Promise<void> {
    await this.#client.call({ method: 'DELETE', key: this.#prefix + name }).catch(async (error: unknown) => {
      if (!(await this.#isMissing(name, error))) throw error;
    });
  }

  close(): void {
    this.#client.close();
  }

  /** Reports whether a request has failed because its object does not exist. In doubt, a listing decides. */
  async #isMissing(name: string, error: unknown): Promise<boolean> {
    if (error instanceof S3Error && error.s3Code === 'NoSuchKey') return true;
    if (!mayHideAbsence(error)) return false;
    const listed = await this.list(name, undefined, 1).catch(() => undefined);
    return listed !== undefined && listed[0]?.name !== name;
  }

  /** Reports whether an object exists, or appears within `waitMs`. */
  async #appears(name: string, waitMs: number): Promise<boolean> {
    const backoff = new Backoff(S3_LIMITS.patientRetry);
    const untilMs = this.#clock.nowMs() + waitMs;
    do {
      const listed = await this.list(name, undefined, 1).catch(() => []);
      if (listed[0]?.name === name) return true;
    } while (await this.#client.pause(backoff, untilMs));
    return false;
  }

  async #beginUpload(key: string): Promise<string> {
    const { document } = await this.#client.call({
      method: 'POST',
      key,
      query: { uploads: '' },
      headers: this.#encryption,
    });
    const uploadId = textIn(document, 'UploadId');
    if (uploadId === undefined) throw new ArchiveError('UNAVAILABLE', 'the S3 server did not start an upload');
    return uploadId;
  }

  /** Sends the request that creates an object, unless the object exists. Reports whether it did. */
  async #create(request: S3Request, { isConditional = this.#hasConditions } = {}): Promise<boolean> {
    const sent = isConditional ? { ...request, headers: { ...request.headers, 'if-none-match': '*' } } : request;
    try {
      const { hasOverlapped } = await this.#client.call(sent);
      // A server that writes in place, such as `rclone serve s3`, removes the object when the other attempt breaks off.
      if (hasOverlapped && !this.#keepsObjects) await this.#client.call({ ...sent, isExclusive: true });
      return true;
    } catch (error) {
      if (!(error instanceof S3Error)) throw error;
      if (error.status === 412 || error.s3Code === 'PreconditionFailed') {
        this.#keepsObjects = true;
        return false;
      }
      if (!isConditional || !mayRejectCondition(error)) throw error;
      // Only an upload that succeeds without the condition proves that the condition was the cause.
      const isCreated = await this.#create(request, { isConditional: false });
      this.#hasConditions = false;
      return isCreated;
    }
  }
}
