import type { UserInfo } from '../request.ts';
import type { AuthenticationResult, Authenticator, Credentials } from './authenticator.ts';

/**
 * CN is the user, every O a group, and a certificate may name the user's UID. The certificate was verified against the
 * client CA by TLS; one without CN is ignored. Its fingerprint identifies it in reviews and audit logs. Source:
 * apiserver authentication/request/x509, CommonNameUserConversion.
 */
export const x509Authenticator: Authenticator = {
  name: 'x509',
  async authenticate(credentials: Credentials): Promise<AuthenticationResult> {
    const certificate = credentials.clientCertificate;
    if (certificate === undefined || certificate.commonName === '') return { type: 'none' };
    const { commonName, organizations, uids = [], fingerprint } = certificate;
    const [uid = '', ...more] = uids;
    if (more.length > 0) return { type: 'rejected', why: `expected 1 UID, but found multiple: [${uids.join(' ')}]` };
    if (uid === '' && uids.length > 0) return { type: 'rejected', why: 'UID cannot be an empty string' };
    const extra: UserInfo['extra'] =
      fingerprint === undefined ? {} : { 'authentication.kubernetes.io/credential-id': [`X509SHA256=${fingerprint}`] };
    return { type: 'user', user: { name: commonName, uid, groups: organizations, extra }, audiences: [] };
  },
};
