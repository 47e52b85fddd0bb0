import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { homedir } from 'node:os';
import { messageOf } from '../../base/error-message.ts';
import { errnoOf } from '../../io/node/disk-error.ts';
import { pemText, userText } from '../../io/user-text.ts';
import { hostOf, proxyFor } from '../../net/proxy.ts';
import { ArchiveError } from '../archive-error.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** A source of temporary credentials, which s3-credentials.ts contacts. */
export type RoleSource =
  | {
      readonly type: 'profile';
      readonly profile: string;
      readonly configFile: string;
      readonly credentialsFile: string;
    }
  | { readonly type: 'web identity' | 'container' | 'instance' };

/** Secrets are reachable only through the functions, so the JSON of these settings has none. */
export interface S3Settings {
  /** The URL of the bucket in `region`, with a final slash. */
  readonly bucketUrl: string;
  /** Empty, or a path with a final slash. */
  readonly prefix: string;
  readonly region: string;
  /** PEM certificates to trust instead of the default ones. */
  readonly ca: string | undefined;
  /** The headers that request server-side encryption of a new object. */
  readonly encryption: Readonly<Record<string, string>>;
  /** Returns the URL that the bucket has if it is in another region. */
  readonly bucketUrlIn: (region: string) => string;
  /** Returns the current keys or their source. Files are read again, so that rotated keys take effect. */
  readonly credentials: () => S3Credentials | RoleSource;
  readonly proxyFor: (url: URL) => URL | undefined;
}

/** Reports whether a text is safe to use as a region in a host name. */
export const isRegion = (text: string): boolean => /^[\w-]{1,63}$/.test(text);

const PARAMETERS = ['endpoint', 'region', 'addressing-style', 'sse', 'sse-kms-key-id'];
/** The settings of a profile that obtains its credentials elsewhere. */
const ROLE_SETTINGS = ['role_arn', 'credential_process', 'sso_session', 'sso_start_url', 'login_session'];

type Variables = (name: string) => string | undefined;
type Profile = Omit<Extract<RoleSource, { type: 'profile' }>, 'type'>;

/**
 * Resolves `s3://BUCKET/PREFIX[?PARAMETERS]` with the AWS_* variables and the shared configuration and credentials
 * files. It contacts nothing. Errors: ArchiveError, which never quotes a credential.
 */
export function s3Settings(url: URL, environment: Environment): S3Settings {
  const variable: Variables = (name) => environment[name]?.trim() || undefined;
  const home = variable('HOME') ?? homedir();
  // Unit files and containers do not expand a tilde.
  const expanded = (path: string): string => path.replace(/^~(?=\/)/, () => home);
  const profile: Profile = {
    profile: variable('AWS_PROFILE') ?? variable('AWS_DEFAULT_PROFILE') ?? 'default',
    configFile: expanded(variable('AWS_CONFIG_FILE') ?? '~/.aws/config'),
    credentialsFile: expanded(variable('AWS_SHARED_CREDENTIALS_FILE') ?? '~/.aws/credentials'),
  };
  const credentials = (): S3Credentials | RoleSource => findCredentials(variable, profile);
  credentials();
  const parameters = url.searchParams;
  if ([...parameters.keys()].some((name) => !PARAMETERS.includes(name)))
    throw invalid(`an s3:// URL takes only the parameters ${PARAMETERS.join(', ')}`);
  const configured = configOf(profile);
  const setting = (name: string, ...variables: readonly string[]): string | undefined =>
    variables.map(variable).find((value) => value !== undefined) ?? configured.get(name);
  const region = parameters.get('region') ?? setting('region', 'AWS_REGION', 'AWS_DEFAULT_REGION') ?? 'us-east-1';
  if (!isRegion(region)) throw invalid('the S3 region is not a valid name');
  const services = sectionOf(profile.configFile, [`services ${configured.get('services')}`]);
  const endpoint =
    parameters.get('endpoint') ??
    variable('AWS_ENDPOINT_URL_S3') ??
    variable('AWS_ENDPOINT_URL') ??
    services.get('s3.endpoint_url') ??
    configured.get('endpoint_url');
  const isOn = (name: string): boolean => setting(name, `AWS_${name.toUpperCase()}`)?.toLowerCase() === 'true';
  const service = `s3${isOn('use_fips_endpoint') ? '-fips' : ''}${isOn('use_dualstack_endpoint') ? '.dualstack' : ''}`;
  // The profile describes another server than the one that the URL names.
  const style =
    parameters.get('addressing-style') ?? (parameters.has('endpoint') ? undefined : setting('addressing_style'));
  const bucketUrlIn = (region: string): string =>
    bucketUrlOf(url.host, { service, region, endpoint, style: style ?? 'auto' });
  const caFile = setting('ca_bundle', 'AWS_CA_BUNDLE');
  const path = decodeURIComponent(url.pathname).split('/').filter(Boolean);
  return {
    bucketUrl: bucketUrlIn(region),
    prefix: path.map((part) => `${part}/`).join(''),
    region,
    ca: caFile === undefined ? undefined : certificatesIn(expanded(caFile)),
    encryption: encryptionOf(parameters),
    bucketUrlIn,
    credentials,
    proxyFor: (target) => proxyFor(target, environment),
  };
}

/**
 * Returns the first source of AWS's standard chain that is configured. A source that fails later is not replaced by the
 * next, which would be another identity than the user meant.
 */
function findCredentials(variable: Variables, profile: Profile): S3Credentials | RoleSource {
  const given = credentialsIn((name) => variable(name.toUpperCase()));
  if (given !== undefined) return given;
  const own = sectionOf(profile.credentialsFile, [profile.profile]);
  const config = configOf(profile);
  const has = (name: string): boolean => own.has(name) || config.has(name);
  const assumesRole = has('role_arn') && (has('source_profile') || has('credential_source'));
  const keys = assumesRole ? undefined : (credentialsOf(own) ?? credentialsOf(config));
  if (keys !== undefined) return keys;
  if (ROLE_SETTINGS.some(has)) return { type: 'profile', ...profile };
  if (profile.profile === 'default' || own.size + config.size > 0) {
    if (variable('AWS_WEB_IDENTITY_TOKEN_FILE')) return { type: 'web identity' };
    if (variable('AWS_CONTAINER_CREDENTIALS_RELATIVE_URI') || variable('AWS_CONTAINER_CREDENTIALS_FULL_URI'))
      return { type: 'container' };
    // The library takes the service's address from the process's own variables, so their switch counts too.
    const switches = [variable('AWS_EC2_METADATA_DISABLED'), process.env['AWS_EC2_METADATA_DISABLED']];
    if (switches.every((value) => !value || value.toLowerCase() === 'false')) return { type: 'instance' };
  }
  throw invalid(
    `no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add the profile "${profile.profile}" to ${profile.credentialsFile} and let this user read it`,
  );
}

const configOf = ({ configFile, profile }: Profile): ReadonlyMap<string, string> =>
  sectionOf(configFile, [`profile ${profile}`, profile]);

function bucketUrlOf(
  bucket: string,
  {
    service,
    region,
    endpoint,
    style,
  }: {
    readonly service: string;
    readonly region: string;
    readonly endpoint: string | undefined;
    readonly style: string;
  },
): string {
  if (!/^\w[\w.-]*$/.test(bucket))
    throw invalid('expected s3://BUCKET/PREFIX; a server other than AWS goes in AWS_ENDPOINT_URL or ?endpoint=URL');
  if (!['auto', 'path', 'virtual'].includes(style)) throw invalid('the addressing style must be auto, path or virtual');
  const address = endpoint ?? `https://${service}.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  const server = /^https?:\/\//i.test(address) && URL.canParse(address) ? new URL(address) : undefined;
  if (server === undefined || server.username !== '' || server.password !== '')
    throw invalid('the S3 endpoint must be an http:// or https:// URL without credentials');
  const base = server.pathname.replace(/\/+$/, '');
  // AWS's wildcard certificate does not cover a bucket name with dots.
  const isVirtual = style === 'auto' ? endpoint === undefined && !bucket.includes('.') : style === 'virtual';
  return isVirtual && isIP(hostOf(server)) === 0
    ? `${server.protocol}//${bucket}.${server.host}${base}/`
    : `${server.origin}${base}/${bucket}/`;
}

function encryptionOf(parameters: URLSearchParams): Readonly<Record<string, string>> {
  const keyId = parameters.get('sse-kms-key-id');
  const method = parameters.get('sse') ?? (keyId === null ? undefined : 'aws:kms');
  if (method === undefined) return {};
  if (!['AES256', 'aws:kms', 'aws:kms:dsse'].includes(method))
    throw invalid('sse must be AES256, aws:kms or aws:kms:dsse');
  const headers = { 'x-amz-server-side-encryption': method };
  if (keyId === null) return headers;
  if (method === 'AES256') throw invalid('sse-kms-key-id cannot be combined with sse=AES256');
  if (!/^[!-~]+$/.test(keyId)) throw invalid('sse-kms-key-id must be the id, alias or ARN of a key');
  return { ...headers, 'x-amz-server-side-encryption-aws-kms-key-id': keyId };
}

function credentialsOf(section: ReadonlyMap<string, string>): S3Credentials | undefined {
  return credentialsIn((name) => section.get(name));
}

function credentialsIn(get: (name: string) => string | undefined): S3Credentials | undefined {
  const accessKeyId = get('aws_access_key_id');
  const secretAccessKey = get('aws_secret_access_key');
  const sessionToken = get('aws_session_token');
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  // Falling back to the next source would use another identity than the user meant.
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw invalid('the S3 credentials are incomplete: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY belong together');
  return checkCredentials({ accessKeyId, secretAccessKey, sessionToken });
}

/** Returns the fields that a signature needs. Errors: ArchiveError, because Node's for an invalid header would quote it. */
export function checkCredentials(
  found: Omit<S3Credentials, 'sessionToken'> & { readonly sessionToken?: string | undefined },
): S3Credentials {
  const { accessKeyId, secretAccessKey, sessionToken } = found;
  if (/[^ -~]/.test(accessKeyId + (sessionToken ?? ''))) throw invalid('the S3 credentials have an invalid character');
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

/**
 * Returns the settings in the named sections of an INI file; none if the file does not exist or is not readable. Those
 * below a line such as `s3 =` are also returned as `s3.NAME`.
 */
function sectionOf(path: string, names: readonly string[]): ReadonlyMap<string, string> {
  const settings = new Map<string, string>();
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(errnoOf(error) ?? '')) return settings;
    throw new ArchiveError('UNAVAILABLE', `cannot read ${path}: ${messageOf(error)}`, {
      isTransient: errnoOf(error) !== 'EISDIR',
      cause: error,
    });
  }
  const read = userText(bytes);
  if ('fault' in read) throw invalid(`${path}: ${read.fault}`);
  let isInside = false;
  let parent = '';
  for (const line of read.text.split('\n').map((each) => each.trim())) {
    const section = /^\[([^\]]*)\]/.exec(line)?.[1];
    if (section !== undefined) isInside = names.includes(section.trim().replaceAll(/\s+/g, ' '));
    const [, name, value = ''] = /^(\w+)\s*[=:]\s*(\S.*)/.exec(line.replace(/\s[#;].*/, '').trim()) ?? [];
    parent = section === undefined ? (/^(\w+)\s*=$/.exec(line)?.[1] ?? parent) : '';
    if (isInside && name !== undefined)
      for (const key of [name, `${parent}.${name}`])
        settings.set(key.toLowerCase(), value.replace(/^(["'])(.*)\1$/, '$2'));
  }
  return settings;
}

function certificatesIn(path: string): string {
  let text: string;
  try {
    text = pemText(readFileSync(path));
  } catch (error) {
    throw new ArchiveError('UNAVAILABLE', `AWS_CA_BUNDLE: ${messageOf(error)}`, { cause: error });
  }
  if (!text.includes('-----BEGIN CERTIFICATE-----')) throw invalid(`AWS_CA_BUNDLE: ${path} has no PEM certificate`);
  return text;
}

const invalid = (message: string): ArchiveError => new ArchiveError('UNAVAILABLE', message);
