import { readText } from '../../config/files.ts';
import type { Given } from '../../config/flag.ts';
import { isWildcard } from '../../config/member/exposure.ts';
import { loadMemberSettings, type MemberSources } from '../../config/member/sources.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { FileReader } from '../../io/interfaces.ts';

/** The flags of `etcdctl` that reach the container's own member. */
export interface OwnMember {
  readonly flags: Given;
  /** Further flags, from ETCD_EXTRA_AUTH_FLAGS. */
  readonly extra: readonly string[];
}

/**
 * Derives those flags from the member's variables and files. The member's certificate is not verified, because it need
 * not have the address on which the member listens. Errors: UsageError. Source: Bitnami's healthcheck.sh.
 */
export function findOwnMember(environment: NodeJS.ProcessEnv, files?: FileReader): OwnMember {
  const sources = tryToLoad(environment, files);
  if (sources === undefined) return { flags: new Map(), extra: [] };
  const { settings, image } = sources;
  const flags = new Map<string, string>();
  const url = settings.get('listen-client-urls').find((each) => each.startsWith('http'));
  if (url !== undefined && settings.has('listen-client-urls')) {
    const address = url.replace(/^\w+:\/\//, '');
    flags.set('endpoints', isWildcard(url) ? address.replace(/.*(?=:\d+$)/, '127.0.0.1') : address);
  }
  if (url?.startsWith('https:')) {
    flags.set('insecure-skip-tls-verify', 'true');
    const side = settings.has('client-cert-file') ? 'client-' : '';
    if (settings.has('trusted-ca-file'))
      flags.set('cert', settings.get(`${side}cert-file`)).set('key', settings.get(`${side}key-file`));
  }
  if (settings.has('root-password-file')) {
    const password = readText(settings.get('root-password-file'), '--root-password-file', files);
    flags.set('user', `root:${password.replace(/[\r\n]+$/, '')}`);
  }
  const extra = image?.environment['ETCD_EXTRA_AUTH_FLAGS'] ?? '';
  // Bitnami's check connects to the advertised URL, so that is the name which the certificate is known to have.
  const advertised = image?.inputs.some(({ name }) => name === 'advertise-client-urls')
    ? settings.get('advertise-client-urls')[0]
    : undefined;
  if (extra.includes('--cacert') && advertised?.startsWith('https:') && !isWildcard(advertised))
    flags.set('endpoints', advertised);
  return { flags, extra: extra.split(/[\s,;]+/).filter(Boolean) };
}

/** The variables may be valid only together with the member's flags, which a health check does not see. */
function tryToLoad(environment: NodeJS.ProcessEnv, files: FileReader | undefined): MemberSources | undefined {
  try {
    return loadMemberSettings(new Map(), environment, files);
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}
