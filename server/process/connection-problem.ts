/** Why there is no connection to a server. */
export interface ConnectionProblem {
  readonly cause: string;
  /** A hint if the two sides disagree about TLS; otherwise undefined. */
  readonly advice: string | undefined;
  /** No trusted CA has signed the server's certificate. */
  readonly isUntrusted: boolean;
}

/** Extracts the connection problem from a client error message. Returns undefined for other errors. */
export function problemIn(message: string): ConnectionProblem | undefined {
  const [, problem] = /^No connection established\. Last error: (.*)$/s.exec(message) ?? [];
  return problem === undefined
    ? undefined
    : {
        cause: causeIn(problem),
        advice: adviceOn(problem),
        isUntrusted: /self.signed|unable to verify/i.test(problem),
      };
}

/** Reduces an OpenSSL error to its reason, dropping the thread, source file and line. */
function causeIn(problem: string): string {
  return (/:error:[0-9A-F]+:[^:]*:[^:]*:([^:]+):/.exec(problem)?.[1] ?? problem).trim().replace(/:$/, '');
}

/** Returns a hint for a Node or OpenSSL error. */
function adviceOn(problem: string): string | undefined {
  if (/has expired|not yet valid/i.test(problem)) return "renew the server's certificate, or set this machine's clock";
  if (/certificate required/i.test(problem)) return 'the server requires a client certificate: set --cert and --key';
  if (/certificate|altname|self.signed|unable to verify/i.test(problem)) return 'check --cacert, --cert and --key';
  if (/wrong version number|packet length too long|EPROTO/i.test(problem))
    return 'this server does not use TLS; use an http:// URL';
  if (/closed the connection|hang up|ECONNRESET|disconnected before secure/i.test(problem))
    return 'if the server uses TLS, use an https:// URL, and check its log for a rejected --cert';
  return undefined;
}
