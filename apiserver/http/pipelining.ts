import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { HeaderBudget } from './header-budget.ts';
import { HTTP_LIMITS } from './limits.ts';

const pipelines = new WeakMap<Socket, { readonly headers: HeaderBudget; requests: number }>();

/**
 * Calls `serve` once the earlier responses of an HTTP/1.1 connection have been sent, as Go's server does. Node would
 * buffer the responses of all pipelined requests, and never close them if the connection ends.
 */
export function serveInOrder(request: IncomingMessage, response: ServerResponse, serve: () => void): void {
  if (response.socket !== null) {
    serve();
    return;
  }
  const { socket, url = '', rawHeaders } = request;
  const waiting = pipelines.get(socket) ?? { headers: new HeaderBudget(), requests: 0 };
  pipelines.set(socket, waiting);
  const release = waiting.headers.reserve(url, rawHeaders);
  if (release === undefined || ++waiting.requests > HTTP_LIMITS.maxPipelinedRequests) socket.destroy();
  else
    response.once('socket', () => {
      release();
      waiting.requests--;
      if (!socket.destroyed) serve();
    });
}
