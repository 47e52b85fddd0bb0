import type { Logger } from '../../io/interfaces.ts';
import { ApiError, internalError } from '../errors.ts';
import { errorReply } from '../handlers/error-reply.ts';
import { isPretty } from '../handlers/pretty.ts';
import type { Exchange, Filter } from './exchange.ts';

/**
 * Converts any error from the later filters to a Status, so that the chain never throws. An unexpected error is logged
 * and becomes a 500.
 */
export const errorsAsStatus =
  ({ logger }: { readonly logger: Logger }): Filter =>
  async (exchange, next) => {
    try {
      return await next(exchange);
    } catch (error) {
      const known = error instanceof ApiError ? error : unexpected(logger, error, exchange);
      const { accept, 'user-agent': userAgent } = exchange.request.headers;
      return errorReply(known, accept, { pretty: isPretty(exchange.query, userAgent) });
    }
  };

function unexpected(logger: Logger, error: unknown, { auditId, info }: Exchange): ApiError {
  logger.error({ err: error, auditId, path: info.path, verb: info.verb }, 'a request failed unexpectedly');
  return internalError(`this request failed unexpectedly; the server's log has it under audit id ${auditId}`);
}
