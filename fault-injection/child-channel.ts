import type { ChildProcess } from 'node:child_process';
import type { EventEmitter } from 'node:events';
import type {
  Admission,
  Delivery,
  InjectorLink,
  InterceptedCall,
  RequestFacts,
  RequestResult,
  StreamOrder,
} from './link.ts';

/**
 * The injector's link across Node's IPC channel, between the supervisor of `keelson up` and its processes. The channel
 * is an inherited file descriptor, so no other program can open it.
 */

/** The state that a member takes from its supervisor, at every start and whenever it changes. */
export interface MemberState {
  readonly isDiskFull: boolean;
  readonly users: readonly { readonly user: string; readonly url: string }[];
}

type FromChild =
  | { readonly type: 'begin'; readonly id: number; readonly facts: RequestFacts }
  | { readonly type: 'answer'; readonly id: number; readonly result: RequestResult }
  | { readonly type: 'end'; readonly id: number };

type ToChild =
  | { readonly type: 'admission'; readonly id: number; readonly admission: Admission }
  | { readonly type: 'delivery'; readonly id: number; readonly delivery: Delivery }
  | { readonly type: 'order'; readonly id: number; readonly order: StreamOrder }
  | { readonly type: 'state'; readonly state: MemberState };

/** A message to a process that has exited is dropped. */
const ignore = (): void => undefined;

export function sendState(child: ChildProcess, state: MemberState): void {
  child.send({ type: 'state', state } satisfies ToChild, ignore);
}

/** One end of a channel. It emits `message` and `disconnect`. */
export interface Port extends EventEmitter {
  readonly connected: boolean;
  send?(message: object, handle: undefined, options: object, callback: () => void): unknown;
}

/** Passes a child's requests to the injector until the child exits. */
export function serveChild(child: Port, link: InjectorLink): void {
  const calls = new Map<number, InterceptedCall>();
  const send = (message: ToChild): void => void child.send?.(message, undefined, {}, ignore);
  child.on('message', (message: FromChild) => {
    const { id } = message;
    if (message.type === 'begin') {
      const call = link.begin(message.facts, (order) => send({ type: 'order', id, order }));
      calls.set(id, call);
      void call.admission.then((admission) => send({ type: 'admission', id, admission }));
    } else if (message.type === 'answer') {
      void calls
        .get(id)
        ?.answer(message.result)
        .then((delivery) => send({ type: 'delivery', id, delivery }));
    } else {
      calls.get(id)?.end();
      calls.delete(id);
    }
  });
  child.once('disconnect', () => {
    for (const call of calls.values()) call.end();
  });
}

interface Waiting {
  readonly onOrder: (order: StreamOrder) => void;
  admit: (admission: Admission) => void;
  deliver: (delivery: Delivery) => void;
}

/** Returns the child's end of the link. Once the supervisor is gone, the process stops, and no request waits for it. */
export function linkToSupervisor(onState: (state: MemberState) => void = ignore, port: Port = process): InjectorLink {
  const calls = new Map<number, Waiting>();
  const send = (message: FromChild): void => void port.send?.(message, undefined, {}, ignore);
  const end = (id: number): void => {
    const call = calls.get(id);
    if (call === undefined) return;
    calls.delete(id);
    call.admit({ type: 'reset' });
    call.deliver('reset');
    send({ type: 'end', id });
  };
  port.on('message', (message: ToChild) => {
    if (message.type === 'state') return onState(message.state);
    const call = calls.get(message.id);
    if (message.type === 'admission') call?.admit(message.admission);
    else if (message.type === 'delivery') call?.deliver(message.delivery);
    else call?.onOrder(message.order);
  });
  port.once('disconnect', () => [...calls.keys()].forEach(end));
  let lastId = 0;
  return {
    begin(facts, onOrder) {
      const id = ++lastId;
      const call: Waiting = { onOrder, admit: ignore, deliver: ignore };
      const admission = new Promise<Admission>((resolve) => {
        call.admit = resolve;
      });
      const delivery = new Promise<Delivery>((resolve) => {
        call.deliver = resolve;
      });
      calls.set(id, call);
      send({ type: 'begin', id, facts });
      if (!port.connected) end(id);
      const answer = (result: RequestResult): Promise<Delivery> => {
        send({ type: 'answer', id, result });
        return delivery;
      };
      return { admission, answer, end: () => end(id) };
    },
  };
}
