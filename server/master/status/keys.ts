import type { Fault } from '../../../apiserver/store/unreadable.ts';
import type { RejectedKey } from '../state/kms.ts';
import type { Observation } from './observation.ts';
import { PROBLEMS, type Problem, problemOf } from './problems.ts';

/** Yields the problems of keys and unreadable objects. No remedy gives up what some master may still read. */
export function* diagnoseKeys(cluster: Observation): Iterable<Problem> {
  const { apiServers, unreadable, rejectedKeys = [] } = cluster;
  const having = (wanted: Fault) => (unreadable?.objects ?? []).filter(({ fault }) => fault === wanted);
  const waiting = having('unavailable');
  const locked = having('missing-key');
  const rejecters = rejectedKeys.filter(({ isProposed }) => !isProposed).flatMap((key) => key.rejecters);
  const failing = apiServers.filter(({ kmsProblem, master = '' }) => kmsProblem && !rejecters.includes(master));
  const mayBeLost = isOfMasters(cluster) && !apiServers.some(({ ready }) => ready);
  const ofOutage = mayBeLost ? GIVE_UP_KMS : undefined;
  if (failing.length > 0) {
    const names = failing.map(({ url, master = url }) => master).join(', ');
    yield problemOf('kms-unavailable', `the KMS is unavailable on ${names}: ${failing[0]?.kmsProblem}`, ofOutage);
  } else if (waiting.length > 0)
    yield problemOf('kms-unavailable', `${waiting[0]?.key} cannot be read until its KMS is available`);
  yield* rejectedKeys.map(diagnoseRejection);
  if (locked.length > 0 && rejectedKeys.length === 0)
    yield problemOf(
      'key-missing',
      `an API server lacks the key of ${locked[0]?.key}`,
      isOfMasters(cluster) ? GIVE_UP_KEY : undefined,
    );
  // A report names only some objects, and the others probably have the same faults.
  const explained = waiting.length + locked.length;
  if (unreadable !== undefined && (explained === 0 || explained < unreadable.objects.length))
    yield problemOf(
      'unreadable-objects',
      `stored objects are unreadable: ${unreadable.count - explained}`,
      isOfMasters(cluster) && having('damaged').length > 0 ? GIVE_UP_DAMAGED : undefined,
    );
}

const isOfMasters = ({ apiServers }: Observation): boolean => apiServers.some(({ master }) => master !== undefined);

const REWRITE =
  'restart no master yet, and rewrite the objects if kubectl still reads them (docs/security/encryption.md)';
const IF_LOST = 'only if it is lost for good, run keelson secrets give-up, which first shows what that costs';
const GIVE_UP_KMS = {
  actions: ['repair-kms', 'give-up'],
  remedy: `${PROBLEMS['kms-unavailable'].remedy}; ${IF_LOST}`,
} as const;
const GIVE_UP_KEY = { actions: ['give-up'], remedy: `${PROBLEMS['key-missing'].remedy}; ${IF_LOST}` } as const;
const GIVE_UP_DAMAGED = {
  actions: ['give-up'],
  remedy: `${PROBLEMS['unreadable-objects'].remedy}; to continue without the damaged ones, run keelson secrets give-up`,
} as const;

function diagnoseRejection({ provider, keyId, readers, rejecters, isProposed }: RejectedKey): Problem {
  const problem = `the KMS ${provider} rejects the key ${JSON.stringify(keyId)} on ${rejecters.join(', ')}`;
  if (readers.length === 0)
    return problemOf('key-missing', problem, { ...GIVE_UP_KEY, remedy: `${REWRITE}; otherwise ${GIVE_UP_KEY.remedy}` });
  const effect = isProposed ? ', so the masters keep writing with the previous key' : '';
  return { ...problemOf('kms-differs', `${problem}, but not on ${readers.join(', ')}${effect}`), master: rejecters[0] };
}
