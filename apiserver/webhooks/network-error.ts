const UNKNOWN_AUTHORITY = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** The end of the message for a connection that the other server has reset. */
export const CONNECTION_RESET = 'read: connection reset by peer';

/** Returns kube-apiserver's message for a failed connection, which tools match on. `authority` is `host:port`. */
export function networkErrorText(error: Error, authority: string): string {
  const code = 'code' in error ? String(error.code) : '';
  if (UNKNOWN_AUTHORITY.has(code))
    return 'tls: failed to verify certificate: x509: certificate signed by unknown authority';
  switch (code) {
    case 'ECONNREFUSED':
      return `dial tcp ${authority}: connect: connection refused`;
    case 'ENOTFOUND':
      return `dial tcp: lookup ${authority.replace(/:\d+$/, '')}: no such host`;
    case 'EHOSTUNREACH':
      return `dial tcp ${authority}: connect: no route to host`;
    case 'ENETUNREACH':
      return `dial tcp ${authority}: connect: network is unreachable`;
    case 'ECONNRESET':
      // Node uses this code for an orderly close too.
      return 'syscall' in error ? `read tcp ${authority}: ${CONNECTION_RESET}` : 'EOF';
    case 'CERT_HAS_EXPIRED':
    case 'CERT_NOT_YET_VALID':
      return 'tls: failed to verify certificate: x509: certificate has expired or is not yet valid';
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return `tls: failed to verify certificate: x509: ${error.message}`;
    default:
      return error.message;
  }
}
