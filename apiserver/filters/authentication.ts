import type { Clock, Logger } from '../../io/interfaces.ts';
import type { Authenticator } from '../authn/authenticator.ts';
import type { frontProxyUser } from '../authn/front-proxy.ts';
import { unauthorized } from '../errors.ts';
import type { Exchange, Filter } from './exchange.ts';
import type { RequestMetrics } from './metrics.ts';

export interface AuthenticationParts {
  /** The whole chain of authenticators: `none` and `rejected` result in 401. */
  readonly authenticator: Authenticator;
  readonly audiences: readonly string[];
  /** Returns the user that a front proxy names. Absent if no proxy is trusted. */
  readonly frontProxyUser?: ReturnType<typeof frontProxyUser> | undefined;
  readonly clock: Clock;
  readonly metrics: RequestMetrics;
  readonly logger: Logger;
}

/** Authenticates the request. Errors: ApiError 401. */
export function authentication({
  authenticator,
  frontProxyUser: proxiedUser,
  audiences,
  clock,
  metrics,
  logger,
}: AuthenticationParts): Filter {
  const authenticate = async (exchange: Exchange): Promise<void> => {
    const { headers, clientCertificate, badCertificate, certificateFault, shownChain, rawHeaders } = exchange.request;
    const proxied = proxiedUser?.({ chain: shownChain, rawHeaders }, clock.wallMs());
    if (proxied !== undefined) {
      exchange.user = proxied;
      return;
    }
    const bearerToken = bearerTokenOf(exchange);
    if (badCertificate && bearerToken === undefined) {
      logger.info({ why: certificateFault }, 'credentials were rejected');
      throw unauthorized();
    }
    const result = await authenticator.authenticate(
      { bearerToken, clientCertificate, headers, path: exchange.info.path },
      audiences,
    );
    if (result.type === 'rejected') logger.info({ why: result.why }, 'credentials were rejected');
    if (result.type !== 'user') throw unauthorized();
    const { expiresMs } = clientCertificate ?? {};
    if (expiresMs !== undefined) metrics.certificate((expiresMs - clock.wallMs()) / 1_000);
    exchange.user = result.user;
    exchange.annotations = result.annotations;
    if (result.warning !== undefined) exchange.warnings.add(result.warning);
  };
  return async (exchange, next) => {
    await authenticate(exchange);
    return next(exchange);
  };
}

/** Source: apiserver authentication/request/bearertoken. */
function bearerTokenOf({ request, warnings }: Exchange): string | undefined {
  const [scheme = '', token] = (request.headers.authorization ?? '').trim().split(' ', 2);
  if (scheme.toLowerCase() !== 'bearer') return undefined;
  if (token === '')
    warnings.add('the provided Authorization header contains extra space before the bearer token, and is ignored');
  return token || undefined;
}
