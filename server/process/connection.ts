import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import { Endpoints } from '../../etcd-client/endpoints.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { statusOf } from '../../etcd-client/status.ts';
import { type ConnectionProblem, problemIn } from './connection-problem.ts';

/** The deadline of the connection that shows why a server did not answer. */
const CONNECT_MS = 1_000;

/** A failed call to a server, with the reason in words as its message. */
export class CallError extends Error {
  override readonly name = 'CallError';
  readonly kind: 'timeout' | 'untrusted' | 'other';

  constructor(kind: CallError['kind'], message: string, cause: unknown) {
    super(message, { cause });
    this.kind = kind;
  }
}

/** Returns why a server did not answer: there is no connection, it rejected the call, or the call timed out. */
export async function diagnose(error: unknown, connection: KvClientOptions, endpoint: string): Promise<CallError> {
  if (!(error instanceof StoreError)) return new CallError('other', messageOf(error), error);
  const problem = problemIn(error.message) ?? (await tryConnection(endpoint, connection, CONNECT_MS));
  if (problem !== undefined) {
    const text = [problem.cause, problem.advice ?? []].flat().join(': ');
    return new CallError(problem.isUntrusted ? 'untrusted' : 'other', text, error);
  }
  if (/^(?:TIMEOUT|DEADLINE)/.test(error.code)) return new CallError('timeout', 'no answer', error);
  return new CallError('other', statusOf(error).text, error);
}

/** Returns the result of `diagnose` in words. */
export async function reasonOf(error: unknown, connection: KvClientOptions, endpoint: string): Promise<string> {
  return (await diagnose(error, connection, endpoint)).message;
}

/**
 * Connects once and returns the reason for a failure, or undefined on success or timeout. A call that is retried until
 * its timeout does not reveal the reason.
 */
export async function tryConnection(
  endpoint: string,
  { tls }: KvClientOptions,
  timeoutMs: number,
): Promise<ConnectionProblem | undefined> {
  const endpoints = new Endpoints([endpoint], tls);
  let timer: NodeJS.Timeout | undefined;
  const refusal = new Promise<string>((resolve) => {
    timer = setTimeout(() => resolve(''), timeoutMs);
    endpoints.pick('other').channel.enter({ onReady: () => resolve(''), onRefused: resolve });
  });
  try {
    return problemIn(await refusal);
  } finally {
    clearTimeout(timer);
    endpoints.close();
  }
}
