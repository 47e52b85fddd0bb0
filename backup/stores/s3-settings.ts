import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { pemText, userText } from '../../base/user-text.ts';
import { errnoOf } from '../../io/node/disk-error.ts';
import { ArchiveError, messageOf } from '../archive-error.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface S3Settings {
  /** The URL of the bucket, with a final slash. */
  readonly bucketUrl: string;
  /** Empty, or a path with a final slash. */
  readonly prefix: string;
  readonly region: string;
  /** PEM certificates to trust instead of the default ones. */
  readonly ca: string | undefined;
  /** Returns the current credentials. Files are read again, so that rotated credentials take effect. */
  readonly credentials: () => S3Credentials;
}

/**
 * Resolves `s3://BUCKET/PREFIX[?endpoint=URL&region=NAME]` with the AWS_* variables and the shared configuration and
 * credentials files. It contacts nothing: instance metadata and token services are not used.
 * Errors: ArchiveError, which never quotes a credential.
 */
export function s3Settings(url: URL, environment: Environment): S3Settings {
  const variable = (name: string): string | undefined => environment[name]?.trim() || undefined;
  const home = variable('HOME') ?? homedir();
  const profile = variable('AWS_PROFILE') ?? variable('AWS_DEFAULT_PROFILE') ?? 'default';
  // Unit files and containers do not expand a tilde.
  const expanded = (path: string): string => path.replace(/^~(?=\/)/, () => home);
  const configFile = expanded(variable('AWS_CONFIG_FILE') ?? '~/.aws/config');
  const credentialsFile = expanded(variable('AWS_SHARED_CREDENTIALS_FILE') ?? '~/.aws/credentials');
  const config = (): ReadonlyMap<string, string> => sectionOf(configFile, [`profile ${profile}`, profile]);
  const credentials = (): S3Credentials => {
    const found =
      credentialsIn((name) => variable(name.toUpperCase())) ??
      credentialsOf(sectionOf(credentialsFile, [profile])) ??
      credentialsOf(config());
    if (found !== undefined) return found;
    throw invalid(
      `no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add the profile "${profile}" to ${credentialsFile} and let this user read it; roles, web identity and SSO are not supported`,
    );
  };
  credentials();
  if ([...url.searchParams.keys()].some((name) => name !== 'endpoint' && name !== 'region'))
    throw invalid('an s3:// URL takes only the parameters "endpoint" and "region"');
  const configured = config();
  const setting = (name: string, ...variables: readonly string[]): string | undefined =>
    variables.map(variable).find((value) => value !== undefined) ?? configured.get(name);
  const region = url.searchParams.get('region') ?? setting('region', 'AWS_REGION', 'AWS_DEFAULT_REGION') ?? 'us-east-1';
  if (!/^[\w-]+$/.test(region)) throw invalid('the S3 region is not a valid name');
  const endpoint =
    url.searchParams.get('endpoint') ?? setting('endpoint_url', 'AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL');
  const caFile = setting('ca_bundle', 'AWS_CA_BUNDLE');
  const path = decodeURIComponent(url.pathname).split('/').filter(Boolean);
  return {
    bucketUrl: bucketUrlOf(url.host, region, endpoint),
    prefix: path.map((part) => `${part}/`).join(''),
    region,
    ca: caFile === undefined ? undefined : certificatesIn(expanded(caFile)),
    credentials,
  };
}

function bucketUrlOf(bucket: string, region: string, endpoint: string | undefined): string {
  if (!/^\w[\w.-]*$/.test(bucket))
    throw invalid('expected s3://BUCKET/PREFIX; a server other than AWS goes in AWS_ENDPOINT_URL or ?endpoint=URL');
  if (endpoint === undefined) {
    const host = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
    // AWS's wildcard certificate does not cover a bucket name with dots.
    return bucket.includes('.') ? `https://${host}/${bucket}/` : `https://${bucket}.${host}/`;
  }
  const server = /^https?:\/\//i.test(endpoint) && URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  if (server === undefined || server.username !== '' || server.password !== '')
    throw invalid('the S3 endpoint must be an http:// or https:// URL without credentials');
  return `${server.origin}${server.pathname.replace(/\/+$/, '')}/${bucket}/`;
}

function credentialsOf(section: ReadonlyMap<string, string>): S3Credentials | undefined {
  return credentialsIn((name) => section.get(name));
}

function credentialsIn(get: (name: string) => string | undefined): S3Credentials | undefined {
  const [accessKeyId, secretAccessKey] = [get('aws_access_key_id'), get('aws_secret_access_key')];
  const sessionToken = get('aws_session_token');
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  // Falling back to the next source would use another identity than the user meant.
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw invalid('the S3 credentials are incomplete: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY belong together');
  // Node's error for an invalid header would quote the value.
  if (/[^ -~]/.test(accessKeyId + (sessionToken ?? ''))) throw invalid('the S3 credentials have an invalid character');
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

/** Returns the settings in the named sections of an INI file; none if the file does not exist or is not readable. */
function sectionOf(path: string, names: readonly string[]): ReadonlyMap<string, string> {
  const settings = new Map<string, string>();
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(errnoOf(error) ?? '')) return settings;
    throw invalid(`cannot read ${path}: ${messageOf(error)}`);
  }
  const read = userText(bytes);
  if ('fault' in read) throw invalid(`${path}: ${read.fault}`);
  let isInside = false;
  for (const line of read.text.split('\n').map((each) => each.trim())) {
    const section = /^\[([^\]]*)\]/.exec(line)?.[1];
    if (section !== undefined) isInside = names.includes(section.trim().replaceAll(/\s+/g, ' '));
    const [, name, value = ''] = /^(\w+)\s*[=:]\s*(\S.*)/.exec(line.replace(/\s[#;].*/, '').trim()) ?? [];
    if (isInside && name !== undefined) settings.set(name.toLowerCase(), value.replace(/^(["'])(.*)\1$/, '$2'));
  }
  return settings;
}

function certificatesIn(path: string): string {
  let text: string;
  try {
    text = pemText(readFileSync(path));
  } catch (error) {
    throw invalid(`AWS_CA_BUNDLE: ${messageOf(error)}`);
  }
  if (!text.includes('-----BEGIN CERTIFICATE-----')) throw invalid(`AWS_CA_BUNDLE: ${path} has no PEM certificate`);
  return text;
}

const invalid = (message: string): ArchiveError => new ArchiveError('UNAVAILABLE', message);
