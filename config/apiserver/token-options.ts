import { TokenFileError, tokenFileAuthenticator } from '../../apiserver/authn/token-file.ts';
import { publicKeysOf } from '../../pki/pem.ts';
import { readPem, readText } from '../files.ts';
import type { Settings } from '../settings.ts';
import { invalidValue, UsageError } from '../usage-error.ts';
import type { ApiServerSettings } from './settings.ts';

export function tokenFile(settings: Settings): Pick<ApiServerSettings, 'tokenFile'> {
  const path = settings.get('token-auth-file');
  if (path === '') return {};
  const csv = readText(path, '--token-auth-file');
  try {
    tokenFileAuthenticator(csv, path);
  } catch (error) {
    if (error instanceof TokenFileError) throw new UsageError(`--token-auth-file: ${error.message}`, 'token-auth-file');
    throw error;
  }
  return { tokenFile: { path, csv } };
}

export function serviceAccountKeys(settings: Settings): Pick<ApiServerSettings, 'serviceAccountKeys'> {
  const paths = settings.get('service-account-key-file');
  if (paths.length === 0) return {};
  const flag = '--service-account-key-file';
  return { serviceAccountKeys: paths.flatMap((path) => publicKeysOf(readPem(path, flag), path, flag)) };
}

export function issuer(
  settings: Settings,
): Pick<ApiServerSettings, 'issuers' | 'jwksUri' | 'maxTokenSeconds' | 'extendsTokens' | 'apiAudiences'> {
  const issuers = settings.get('service-account-issuer');
  for (const name of issuers) {
    if (name.includes(':') && !URL.canParse(name))
      throw invalidValue('service-account-issuer', name, "contains a ':' but is not a URL");
  }
  const jwksUri = settings.get('service-account-jwks-uri');
  const maxTokenSeconds = settings.get('service-account-max-token-expiration') / 1000;
  if (maxTokenSeconds !== 0 && maxTokenSeconds < 3600) {
    throw new UsageError(
      '--service-account-max-token-expiration must be at least 1h',
      'service-account-max-token-expiration',
    );
  }
  const audiences = settings.get('api-audiences');
  return {
    issuers,
    ...(jwksUri === '' ? {} : { jwksUri }),
    maxTokenSeconds,
    extendsTokens: settings.get('service-account-extend-token-expiration'),
    apiAudiences: audiences.length === 0 ? issuers : audiences,
  };
}
