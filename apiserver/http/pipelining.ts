import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { HeaderBudget } from './header-budget.ts';

const budgets = new WeakMap<Socket, HeaderBudget>();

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
  let budget = budgets.get(socket);
  if (budget === undefined) budgets.set(socket, (budget = new HeaderBudget()));
  const release = budget.reserve(url, rawHeaders);
  if (release === undefined) socket.destroy();
  else
    response.once('socket', () => {
      release();
      if (!socket.destroyed) serve();
    });
}
