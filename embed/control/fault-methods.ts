import { setTimeout as pause } from 'node:timers/promises';
import { BoundedMap } from '../../base/bounded-map.ts';
import { dataBytes } from '../../base/own-text.ts';
import { parseFault, targetsUser } from '../../fault-injection/catalogue.ts';
import type { Faults, InjectedFault } from '../keelson.d.ts';
import { text, wholeNumber } from '../options.ts';
import { CONTROL_LIMITS } from './limits.ts';
import { checkedLater, type Methods, method, withoutArguments } from './method.ts';

interface Wait {
  readonly id: number;
  readonly timeoutMs?: number;
}

const isId = wholeNumber(1, Number.MAX_SAFE_INTEGER);

/** Returns the methods `faults.*`. IDs stand for the handles of JavaScript. */
export function faultMethods(faults: () => Faults): Methods {
  const handles = new BoundedMap<InjectedFault>(CONTROL_LIMITS.faultsBytes);
  const handleOf = (id: number): InjectedFault => {
    const handle = handles.get(String(id));
    if (handle === undefined) throw new RangeError(`there is no fault ${id}`);
    return handle;
  };
  return {
    'faults.inject': method<{ fault: unknown }>({ fault: checkedLater }, async (args) => {
      const fault = parseFault(args.fault);
      const handle = await faults().inject(fault, fault.kind === 'after-write' ? holdUntilHealed : undefined);
      handles.adopt(String(handle.id), handle, CONTROL_LIMITS.faultBytes + dataBytes([fault, handle.text]));
      return handle;
    }),
    'faults.get': method<{ id: number }>({ id: isId }, ({ id }) => handleOf(id), { required: ['id'] }),
    'faults.wait': method<Wait>(
      { id: isId, timeoutMs: wholeNumber(0, CONTROL_LIMITS.maxWaitMs) },
      ({ id, timeoutMs = CONTROL_LIMITS.waitMs }) => untilFired(faults(), handleOf(id), timeoutMs),
      { required: ['id'] },
    ),
    'faults.heal': method<{ id?: number }>({ id: isId }, ({ id }) =>
      id === undefined ? faults().heal() : handleOf(id).heal(),
    ),
    'faults.leader': withoutArguments(() => faults().leader()),
    'faults.ready': withoutArguments(() => faults().ready()),
    'faults.active': withoutArguments(() => faults().active()),
    'faults.events': withoutArguments(() => faults().events()),
    'faults.requests': method<{ user?: string }>({ user: text }, ({ user }) => faults().requests(user)),
    'faults.etcdEndpointsOf': method<{ user: string }>({ user: checkedLater }, ({ user }) =>
      faults().etcdEndpointsOf(user),
    ),
  };
}

/** A client has no hooks. It waits for the fault, acts, and heals it, which releases the response. */
const holdUntilHealed = (): Promise<never> => new Promise(() => undefined);

async function untilFired(faults: Faults, handle: InjectedFault, timeoutMs: number): Promise<InjectedFault> {
  const endMs = performance.now() + timeoutMs;
  while (handle.fired === 0 && performance.now() < endMs) await pause(CONTROL_LIMITS.pollMs);
  if (handle.fired > 0) return handle;
  const isSilent = targetsUser(handle.fault) && faults.requests(handle.fault.user).length === 0;
  const silence = isSilent ? '; that user has sent no request' : '';
  const hint = handle.warning === undefined ? silence : `\nWhen it was injected, ${handle.warning}`;
  throw new Error(`the fault "${handle.text}" has not fired after ${timeoutMs / 1000} s${hint}`);
}
