import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import { Endpoints } from '../../etcd-client/endpoints.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { statusOf } from '../../etcd-client/status.ts';
import { type ConnectionProblem, problemIn } from './connection-problem.ts';

/** The deadline of the connection that shows why a server did not answer. */
const CONNECT_MS = 1_000;

/** The reason for a call that timed out. */
export const NO_ANSWER = 'no answer';

/** Returns why a server did not answer: there is no connection, it rejected the call, or the call timed out. */
export async function reasonOf(error: unknown, connection: KvClientOptions, endpoint: string): Promise<string> {
  if (!(error instanceof StoreError)) return messageOf(error);
  const problem = problemIn(error.message) ?? (await tryConnection(endpoint, connection, CONNECT_MS));
  if (problem !== undefined) return [problem.cause, problem.advice ?? []].flat().join(': ');
  return /^(?:TIMEOUT|DEADLINE)/.test(error.code) ? NO_ANSWER : statusOf(error).text;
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
