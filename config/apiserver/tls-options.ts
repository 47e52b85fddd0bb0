import { parseIp } from '../../apiserver/api/meta/ip.ts';
import { cipherOf, TLS13_CIPHERS } from '../../io/node/tls/cipher-suites.ts';
import type { KeyPair } from '../../pki/certificate.ts';
import { certificatesOf, checkKeyPair, privateKeyOf } from '../../pki/pem.ts';
import { readPem } from '../files.ts';
import type { SettingName, Settings } from '../settings.ts';
import { takesBothHalves } from '../table/modes.ts';
import { invalidValue, UsageError } from '../usage-error.ts';
import type { ApiServerSettings } from './settings.ts';

const HOST_NAME = /^(?=.{1,253}$)(?![\d.]+$)(?:\*\.)?(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?(?:\.(?!$)|$))+$/i;

export function certificateHosts(settings: Settings): readonly string[] {
  const names = settings.get('tls-san');
  const wrong = names.find((name) => !HOST_NAME.test(name) && parseIp(name)?.hasLeadingZeros !== false);
  if (wrong !== undefined) throw invalidValue('tls-san', wrong, 'must be a host name or an IP address, without a port');
  if (names.length > 0 && settings.get('tls-cert-file') !== '')
    throw new UsageError(
      '--tls-san applies to a generated certificate, and cannot be combined with --tls-cert-file',
      'tls-san',
    );
  return [settings.get('advertise-address'), settings.get('external-hostname'), ...names].filter((host) => host !== '');
}

export function serving(settings: Settings): { readonly serving?: KeyPair } {
  const certificate = settings.get('tls-cert-file');
  const key = settings.get('tls-private-key-file');
  if (certificate === '' && key === '') return {};
  if (certificate === '' || key === '')
    throw new UsageError('--tls-cert-file and --tls-private-key-file must be specified together', 'tls-cert-file');
  const pair = {
    certificatePem: certificatesOf(readPem(certificate, '--tls-cert-file'), certificate, '--tls-cert-file'),
    keyPem: privateKeyOf(readPem(key, '--tls-private-key-file'), key, '--tls-private-key-file'),
  };
  checkKeyPair(pair, '--tls-cert-file and --tls-private-key-file');
  return { serving: pair };
}

/** Source: k8s.io/component-base/cli/flag/ciphersuites_flag.go. Versions before 1.2 are not supported. */
export function tlsVersions(settings: Settings): Pick<ApiServerSettings, 'tlsVersion' | 'ciphers'> {
  const given = settings.get('tls-min-version');
  const version = takesBothHalves(settings.mode) ? given.replace(/^TLS1\./, 'VersionTLS1') : given;
  if (!['VersionTLS10', 'VersionTLS11', 'VersionTLS12', 'VersionTLS13'].includes(version))
    throw new UsageError(`--tls-min-version: unknown tls version "${version}"`, 'tls-min-version');
  const ciphers = settings.get('tls-cipher-suites').map((name) => {
    const found = cipherOf(name);
    if ('fault' in found) throw new UsageError(`--tls-cipher-suites: ${found.fault}`, 'tls-cipher-suites');
    return found.cipher;
  });
  return {
    tlsVersion: version === 'VersionTLS13' ? 'TLSv1.3' : 'TLSv1.2',
    ...(ciphers.length === 0 ? {} : { ciphers: [...new Set([...TLS13_CIPHERS, ...ciphers])].join(':') }),
  };
}

export function pemFile<Name extends string>(
  settings: Settings,
  flag: SettingName<string>,
  name: Name,
  check: (text: string, path: string, flag: string) => string,
): { readonly [K in Name]?: string } {
  const path = settings.get(flag);
  if (path === '') return {};
  return { [name]: check(readPem(path, `--${flag}`), path, `--${flag}`) } as { readonly [K in Name]?: string };
}

export function kubelets(settings: Settings): ApiServerSettings['kubelets'] {
  if (settings.has('kubelet-client-certificate') !== settings.has('kubelet-client-key'))
    throw new UsageError(
      '--kubelet-client-certificate and --kubelet-client-key must be specified together',
      'kubelet-client-certificate',
    );
  const access = {
    ...pemFile(settings, 'kubelet-client-certificate', 'cert', certificatesOf),
    ...pemFile(settings, 'kubelet-client-key', 'key', privateKeyOf),
    ...pemFile(settings, 'kubelet-certificate-authority', 'ca', certificatesOf),
    addressTypes: settings.get('kubelet-preferred-address-types'),
  };
  const { cert: certificatePem, key: keyPem } = access;
  if (certificatePem !== undefined && keyPem !== undefined)
    checkKeyPair({ certificatePem, keyPem }, '--kubelet-client-certificate and --kubelet-client-key');
  return access;
}
