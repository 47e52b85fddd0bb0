import { ServerResponse, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { HTTP_LIMITS } from './limits.ts';

/** The statuses that Node gives the errors of its parser. Any other is 400. */
const PARSER_STATUSES: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};

interface Connection {
  /** The responses in progress; the socket itself stands for a request that took over the connection. */
  readonly busy: Set<ServerResponse | Socket>;
  idleSinceMs: number;
  isDismissed: boolean;
  /** Whether its next response ends it. */
  isEnding?: true;
}

/**
 * The HTTP/1.1 connections, and those in their TLS handshake. HTTP/1.1 cannot announce the end of an idle connection,
 * so a request sent at that moment would fail. A stopping server therefore ends connections with `Connection: close`,
 * and closes by itself only those that have been idle for `graceMs`.
 */
export class Connections {
  readonly #open = new Map<Socket, Connection>();
  /** By the addresses of both ends, because a TLS socket does not name the TCP socket below it. */
  readonly #handshaking = new Map<string, Socket>();
  readonly #graceMs: number;
  #keepsAlive = true;
  #draining = false;

  constructor(graceMs: number) {
    this.#graceMs = graceMs;
  }

  /** Adds a connection whose handshake begins. */
  handshake(socket: Socket): void {
    const ends = endsOf(socket);
    this.#handshaking.set(ends, socket);
    socket.on('close', () => this.#handshaking.get(ends) === socket && this.#handshaking.delete(ends));
  }

  /** Called when the handshake is done. */
  secured(socket: Socket): void {
    this.#handshaking.delete(endsOf(socket));
  }

  /** Adds an HTTP/1.1 connection. */
  add(socket: Socket): void {
    const connection: Connection = { busy: new Set(), idleSinceMs: performance.now(), isDismissed: false };
    this.#open.set(socket, connection);
    socket.on('close', () => this.#open.delete(socket));
    if (this.#draining) this.#closeWhenIdle(socket, connection);
  }

  /** Counts a request until its response is closed. */
  count(socket: Socket, response: ServerResponse | Socket): void {
    const connection = this.#open.get(socket);
    if (connection === undefined) return;
    connection.busy.add(response);
    if (!this.#keepsAlive || connection.isDismissed || connection.isEnding) closeAfter(response);
    response.on('close', () => {
      connection.busy.delete(response);
      connection.idleSinceMs = performance.now();
      if (connection.isDismissed && connection.busy.size === 0) socket.destroySoon();
      else if (this.#draining) this.#closeWhenIdle(socket, connection);
    });
  }

  /**
   * Responds to a request that cannot be parsed, and ends the connection. Node would close the socket at once, and
   * unread input then causes a reset that discards the response.
   */
  reject(socket: Socket, { code = '' }: NodeJS.ErrnoException): void {
    if (socket.writableEnded && code.startsWith('HPE_')) return; // The parser fails again for the remaining input.
    const busy = [...(this.#open.get(socket)?.busy ?? [])];
    const status = PARSER_STATUSES[code] ?? 400;
    const response = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`;
    const isResponding = busy.some((each) => !(each instanceof ServerResponse) || each.headersSent);
    if (!socket.writable || isResponding) socket.destroy();
    else {
      socket.end(response);
      setTimeout(() => socket.destroy(), HTTP_LIMITS.lingerMs).unref();
    }
  }

  /** From now on, every response ends its connection. */
  stopKeepingAlive(): void {
    this.#keepsAlive = false;
    for (const { busy } of this.#open.values()) busy.forEach(closeAfter);
  }

  /** Ends one connection in a way that fails no request. An idle one stays open. */
  endWithNextResponse(socket: Socket): void {
    const connection = this.#open.get(socket);
    if (connection !== undefined) connection.isEnding = true;
  }

  /** Ends the open connections, each after its response. New ones are not affected. */
  dismiss(): void {
    for (const [socket, connection] of this.#open) {
      connection.isDismissed = true;
      connection.busy.forEach(closeAfter);
      this.#closeWhenIdle(socket, connection);
    }
  }

  drain(): void {
    this.#draining = true;
    this.stopKeepingAlive();
    setTimeout(() => {
      for (const socket of this.#handshaking.values()) socket.destroy();
    }, this.#graceMs).unref();
    for (const [socket, connection] of this.#open) this.#closeWhenIdle(socket, connection);
  }

  destroy(): void {
    for (const socket of [...this.#open.keys(), ...this.#handshaking.values()]) socket.destroy();
  }

  #closeWhenIdle(socket: Socket, connection: Connection): void {
    if (connection.busy.size > 0 || socket.destroyed) return;
    const leftMs = connection.idleSinceMs + this.#graceMs - performance.now();
    if (leftMs <= 0) socket.destroySoon();
    else setTimeout(() => this.#closeWhenIdle(socket, connection), leftMs).unref();
  }
}

const endsOf = ({ remoteAddress, remotePort, localAddress }: Socket): string =>
  `${remoteAddress} ${remotePort} ${localAddress}`;

function closeAfter(response: ServerResponse | Socket): void {
  if (response instanceof ServerResponse && !response.headersSent) response.shouldKeepAlive = false;
}
