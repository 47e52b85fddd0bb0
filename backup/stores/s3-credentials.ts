import { createRequire } from 'node:module';
import type * as Providers from '@aws-sdk/credential-providers';
import { messageOf } from '../../base/error-message.ts';
import type { Clock } from '../../io/interfaces.ts';
import { readBody } from '../../net/http-response.ts';
import { ArchiveError } from '../archive-error.ts';
import { S3_LIMITS } from '../limits.ts';
import { checkCredentials, type RoleSource, type S3Credentials, type S3Settings } from './s3-settings.ts';
import type { S3Transport } from './s3-transport.ts';

type Provider = () => Promise<S3Credentials>;
/** The part of AWS's SDK that tools/bundle.mjs writes to a file of its own. */
type Library = Pick<typeof Providers, 'fromHttp' | 'fromIni' | 'fromInstanceMetadata' | 'fromTokenFile'>;

const ignore = (): void => undefined;
/** The library would otherwise print to the console, and its messages can quote credentials. */
const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** Supplies the credentials for each request. The library that obtains and renews those of a role is loaded on demand. */
export class S3CredentialSource {
  readonly #settings: S3Settings;
  readonly #transport: S3Transport;
  readonly #clock: Clock;
  #role: { readonly type: RoleSource['type']; readonly provider: Provider } | undefined;
  /** The last failure, which spares the source a request for each of the archiver's retries. */
  #failure: { readonly error: ArchiveError; readonly untilMs: number } | undefined;
  /** Cancel the deadlines of the calls in progress. */
  readonly #deadlines = new Set<() => void>();

  constructor(settings: S3Settings, { transport, clock }: { readonly transport: S3Transport; readonly clock: Clock }) {
    this.#settings = settings;
    this.#transport = transport;
    this.#clock = clock;
  }

  /** Errors: ArchiveError, which never quotes a credential. */
  async get(): Promise<S3Credentials> {
    const source = this.#settings.credentials();
    if (!('type' in source)) return source;
    if (this.#failure !== undefined && this.#clock.nowMs() < this.#failure.untilMs) throw this.#failure.error;
    try {
      if (this.#role?.type !== source.type) this.#role = { type: source.type, provider: this.#createProvider(source) };
      return checkCredentials(await this.#inTime(this.#role.provider()));
    } catch (cause) {
      const error = new ArchiveError('UNAVAILABLE', `no S3 credentials ${describeFailure(source, reasonOf(cause))}`);
      this.#failure = { error, untilMs: this.#clock.nowMs() + S3_LIMITS.credentialsRetryMs };
      this.forget();
      throw error;
    }
  }

  /** Discards the credentials of a role, and reports whether there were any. */
  forget(): boolean {
    const hadRole = this.#role !== undefined;
    this.#role = undefined;
    return hadRole;
  }

  close(): void {
    for (const cancel of this.#deadlines) cancel();
  }

  #createProvider(source: RoleSource): Provider {
    const library: Library = createRequire(import.meta.url)('../../bundle/aws-credentials.cjs');
    const requestHandler = { handle: (request: SdkRequest) => this.#callService(request) };
    // `clientConfig` must have no region, which would replace that of SSO.
    const options = { logger, clientConfig: { requestHandler } };
    const caller = { callerClientConfig: { requestHandler, region: async () => this.#settings.region } };
    switch (source.type) {
      case 'profile': {
        const files = { filepath: source.credentialsFile, configFilepath: source.configFile, ignoreCache: true };
        return library.fromIni({ ...options, ...files, profile: source.profile }).bind(undefined, caller);
      }
      case 'web identity':
        return library.fromTokenFile(options).bind(undefined, caller);
      // These two connect by themselves, and so never through a proxy.
      case 'container':
        return library.fromHttp({ logger });
      case 'instance':
        return library.fromInstanceMetadata({ logger, maxRetries: 1 });
    }
  }

  /** Sends a request of the library to STS or SSO, with the proxy and the CAs that apply to S3. */
  async #callService({ method, protocol, hostname, port, path, query = {}, headers, body = '' }: SdkRequest) {
    const url = new URL(`${protocol}//${hostname}${port === undefined ? '' : `:${port}`}${path}`);
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, String(value));
    const response = await this.#transport.send({ method, url, headers, body: [Buffer.from(body)] });
    const content = await readBody(response, S3_LIMITS.documentBytes);
    return { response: { statusCode: response.statusCode, headers: response.headers, body: content } };
  }

  #inTime<T>(call: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = this.#clock.after(S3_LIMITS.credentialsMs, () => reject(new Error('no response in time')));
      this.#deadlines.add(cancel);
      const end = (): void => {
        cancel();
        this.#deadlines.delete(cancel);
      };
      call.then(resolve, reject).finally(end);
    });
  }
}

interface SdkRequest {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query?: Readonly<Record<string, unknown>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

function describeFailure(source: RoleSource, reason: string): string {
  switch (source.type) {
    case 'profile':
      return `from the profile "${source.profile}": ${reason}`;
    case 'web identity':
      return `for the web identity: ${reason}`;
    case 'container':
      return `from the container's endpoint: ${reason}`;
    case 'instance':
      return `in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY or in a profile, and none from an instance role: ${reason}`;
  }
}

/** Returns one line about an error of the library, without what a service or a program wrote. */
function reasonOf(error: unknown): string {
  const message = messageOf(error);
  const { name = '', $metadata }: { readonly name?: string; readonly $metadata?: { httpStatusCode?: number } } =
    Object(error);
  const status = $metadata?.httpStatusCode;
  if (status !== undefined)
    return `the token service responded with ${status} ${/^\w{1,64}$/.exec(name)?.[0] ?? ''}`.trim();
  if (message.startsWith('Command failed')) return 'its credential_process failed or did not finish in time';
  if (/SyntaxError|is not valid JSON|in JSON at/.test(`${name} ${message}`)) return 'the response is not valid JSON';
  return message.replace(/\n.*/s, '');
}
