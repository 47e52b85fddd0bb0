import type { ChildProcess } from 'node:child_process';
import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { ExitError } from '../../../config/usage-error.ts';
import { causeOf, type Failure } from '../../process/ending.ts';
import { WORKER_LIMITS } from './limits.ts';

/** Functions by name, each with one argument. */
type Calls = Readonly<Record<string, (argument: never) => unknown>>;

/** Implements calls. `socket` is the one that the caller has passed. */
export type Handlers<T extends Calls> = {
  readonly [Name in keyof T]: (
    argument: Parameters<T[Name]>[0],
    socket: Socket | undefined,
  ) => ReturnType<T[Name]> | Promise<ReturnType<T[Name]>>;
};

/** Calls the other process. Errors: ExitError with its failure; Error if it exits or does not respond in time. */
export type Caller<T extends Calls> = <Name extends keyof T & string>(
  name: Name,
  argument: Parameters<T[Name]>[0],
  options?: { readonly timeoutMs?: number; readonly socket?: Socket },
) => Promise<ReturnType<T[Name]>>;

type Request = { readonly callId: number; readonly name: string; readonly argument: unknown };
type Response = { readonly callId: number; readonly result?: unknown; readonly failure?: Failure };

/** Reports whether an IPC message belongs to `openChannel`. */
export const isCallMessage = (message: unknown): message is Request | Response =>
  typeof message === 'object' && message !== null && 'callId' in message;

/**
 * Serves and makes calls over the IPC channel to a parent or child. A passed socket is duplicated, and this process's
 * copy is closed when the call ends. Messages arrive in order.
 */
export function openChannel<Own extends Calls, Remote extends Calls>(
  other: ChildProcess | NodeJS.Process,
  handlers: Handlers<Own>,
): Caller<Remote> {
  const pending = new Map<number, (outcome: Response | Error) => void>();
  let nextId = 0;
  const serve = async ({ name, argument }: Request, socket: Socket | undefined): Promise<unknown> =>
    handlers[name]?.(argument as never, socket);
  const respond = (response: Response): unknown => other.send?.(response, undefined, {}, () => undefined);
  const events: EventEmitter = other;
  events.on('message', (message: unknown, socket?: Socket) => {
    if (!isCallMessage(message)) return;
    const { callId } = message;
    if (!('name' in message)) return pending.get(callId)?.(message);
    serve(message, socket).then(
      (result) => respond({ callId, result }),
      (error: unknown) => respond({ callId, failure: causeOf(error) }),
    );
  });
  // Node emits no 'disconnect' while a socket is on its way.
  events.once('exit', () => {
    for (const settle of pending.values()) settle(new Error('the process has exited'));
  });
  return (name, argument, { timeoutMs = WORKER_LIMITS.callMs, socket } = {}) =>
    new Promise((resolve, reject) => {
      const callId = nextId++;
      const settle = (outcome: Response | Error): void => {
        pending.delete(callId);
        clearTimeout(timer);
        socket?.destroy();
        if (outcome instanceof Error) reject(outcome);
        else if (outcome.failure) reject(new ExitError(outcome.failure.code, outcome.failure.message, outcome.failure));
        else resolve(outcome.result as never);
      };
      const expire = (): void => settle(new Error(`no response to ${name} within ${timeoutMs / 1000} s`));
      const timer = Number.isFinite(timeoutMs) ? setTimeout(expire, timeoutMs).unref() : undefined;
      pending.set(callId, settle);
      other.send?.({ callId, name, argument }, socket, { keepOpen: true }, (error) => error && settle(error));
    });
}
