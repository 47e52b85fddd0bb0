import { isDeepStrictEqual } from 'node:util';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { every } from '../../../io/timers.ts';
import { isKeyPair } from '../../../pki/verify.ts';
import { using } from '../../host/wait.ts';
import { explainErrors } from '../../process/explain.ts';
import { type MasterMachine, requireRecord, storeAccess } from './directory.ts';
import { MASTER_LIMITS } from './limits.ts';

/** Runs `work` on the master's store. Errors: UsageError; ExitError that begins with `what`. */
export async function onStore<T>(machine: MasterMachine, what: string, work: (kv: KvClient) => Promise<T>): Promise<T> {
  const record = requireRecord(machine);
  const { endpoints, tls = {} } = storeAccess(machine, record);
  // A rotation replaces the certificates, and the client reads this object for each new connection.
  const stop = every(machine.clock, MASTER_LIMITS.rereadMs, () => {
    try {
      const next = storeAccess(machine, record).tls;
      if (!isDeepStrictEqual(next, tls) && isKeyPair({ certificatePem: String(next?.cert), keyPem: String(next?.key) }))
        Object.assign(tls, next);
    } catch {
      // The master repairs its files.
    }
  });
  return explainErrors(using(machine.connect({ endpoints, tls }), work), what).finally(stop);
}

/** Connects to other members or stores with the master's certificate. Errors: UsageError. */
export const connectTo = (machine: MasterMachine, endpoints: readonly string[]): KvClient =>
  machine.connect({ ...storeAccess(machine, { clientUrl: '', others: [] }), endpoints });

/** Reports whether a member responds at its client URLs. Errors: UsageError. */
export async function memberResponds(machine: MasterMachine, endpoints: readonly string[]): Promise<boolean> {
  if (endpoints.length === 0) return false;
  const status = using(connectTo(machine, endpoints), (kv) => kv.status({ timeoutMs: MASTER_LIMITS.respondMs }));
  return status.then(Boolean, () => false);
}
