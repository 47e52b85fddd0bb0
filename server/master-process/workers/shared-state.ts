import type { AccountUse } from '../../../apiserver/accounts/accounts.ts';
import type { OthersState, WorkerState } from './protocol.ts';

/** The state of a process that has not reported yet. It enforces no revocation. */
export const UNREPORTED: WorkerState = {
  connections: 0,
  busyMs: 0,
  memory: { sizeBytes: 0, heapShare: 0 },
  controllers: undefined,
  accounts: new Map(),
  enforcedRevision: -1,
};

/** Combines the states of workers. */
export function combineStates(states: readonly WorkerState[]): Omit<OthersState, 'isStarting'> {
  const accounts = new Map<string, AccountUse>();
  for (const [name, use] of states.flatMap((state) => [...state.accounts])) {
    const sum = (key: keyof AccountUse): number => use[key] + (accounts.get(name)?.[key] ?? 0);
    accounts.set(name, { heldBytes: sum('heldBytes'), unsentBytes: sum('unsentBytes'), recentMs: sum('recentMs') });
  }
  return {
    accounts,
    memory: {
      sizeBytes: states.reduce((sum, { memory }) => sum + memory.sizeBytes, 0),
      heapShare: Math.max(0, ...states.map(({ memory }) => memory.heapShare)),
    },
    controllers: states.find(({ controllers }) => controllers !== undefined)?.controllers,
    enforcedRevision: Math.min(...states.map(({ enforcedRevision }) => enforcedRevision)),
  };
}
