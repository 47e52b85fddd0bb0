import { hash, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { readJson, writeJson } from '../../apiserver/scheme/exact-json.ts';
import { isObject } from '../../apiserver/scheme/json.ts';
import { messageOf } from '../../base/error-message.ts';
import { VERSION } from '../../base/version.ts';
import { UsageError } from '../../config/usage-error.ts';
import { BodyTooLarge, readBody } from '../../net/http-response.ts';
import { CONTROL_LIMITS } from './limits.ts';
import type { Methods } from './method.ts';

/** Within a version, methods and fields are only added. */
const INTERFACE_VERSION = 'v1';

/** Everything that a client needs to call the interface. */
export interface ControlAddress {
  readonly url: string;
  readonly token: string;
  /** The versions of the interface that are served. */
  readonly versions: readonly string[];
  /** Keelson's version. */
  readonly keelson: string;
}

/** A listening control interface. */
export interface ControlServer {
  readonly address: ControlAddress;
  close(): void;
}

const HTTP_STATUS = { InvalidArgument: 400, Unauthorized: 401, UnknownMethod: 404, Rejected: 422, Failed: 500 };

interface Failure {
  readonly reason: keyof typeof HTTP_STATUS;
  readonly message: string;
  /** For `Rejected`, the API server's Status. */
  readonly status?: unknown;
}

type Outcome = { readonly result: unknown } | { readonly error: Failure };

/** Serves methods on a free port of 127.0.0.1, as docs/reference/control-interface.md specifies. Errors: of listen. */
export async function serveMethods(methods: Methods): Promise<ControlServer> {
  const token = randomBytes(32).toString('base64url');
  const server = createServer(async (request, response) => {
    const outcome = await call(request, methods, token);
    const status = 'error' in outcome ? HTTP_STATUS[outcome.error.reason] : 200;
    // A client cannot safely repeat a call that meets the closing of an idle connection, so none stays open.
    response.writeHead(status, { 'content-type': 'application/json', connection: 'close' });
    response.end(`${writeJson(outcome)}\n`);
  });
  server.maxConnections = CONTROL_LIMITS.maxConnections;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  server.on('error', () => undefined); // A failed accept affects only that client.
  const { port } = server.address() as AddressInfo;
  return {
    address: { url: `http://127.0.0.1:${port}`, token, versions: [INTERFACE_VERSION], keelson: VERSION },
    close: () => server.close().closeAllConnections(),
  };
}

async function call(request: IncomingMessage, methods: Methods, token: string): Promise<Outcome> {
  if (!timingSafeEqual(digestOf(request.headers.authorization ?? ''), digestOf(`Bearer ${token}`)))
    return { error: { reason: 'Unauthorized', message: 'the bearer token is missing or wrong' } };
  const line = `${request.method} ${request.url}`;
  const prefix = `POST /${INTERFACE_VERSION}/`;
  const [, run] = Object.entries(methods).find(([name]) => line === prefix + name) ?? [];
  if (run === undefined) {
    const message = `${line} is unknown; Keelson ${VERSION} serves ${prefix}NAME for ${Object.keys(methods).join(', ')}`;
    return { error: { reason: 'UnknownMethod', message } };
  }
  try {
    return { result: (await run(await readArguments(request))) ?? null };
  } catch (error) {
    return { error: failureOf(error) };
  }
}

const digestOf = (text: string): Buffer => hash('sha256', text, 'buffer');

async function readArguments(request: IncomingMessage): Promise<object> {
  const body = await readBody(request, CONTROL_LIMITS.maxBodyBytes);
  const args = body.length === 0 ? {} : readJson(body.toString());
  if (!isObject(args)) throw new TypeError('the arguments must be a JSON object');
  return args;
}

function failureOf(error: unknown): Failure {
  if (error instanceof BodyTooLarge)
    return { reason: 'InvalidArgument', message: `a request may have at most ${CONTROL_LIMITS.maxBodyBytes} bytes` };
  const message = messageOf(error);
  if (error instanceof Error && 'status' in error) return { reason: 'Rejected', message, status: error.status };
  const isInvalid = [TypeError, RangeError, SyntaxError, UsageError].some((type) => error instanceof type);
  return { reason: isInvalid ? 'InvalidArgument' : 'Failed', message };
}
