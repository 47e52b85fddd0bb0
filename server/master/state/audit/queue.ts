import { hostname, userInfo } from 'node:os';
import { join } from 'node:path';
import type { AuditLog } from '../../../../apiserver/audit/audit-log.ts';
import type { UserInfo } from '../../../../apiserver/request.ts';
import { prefixEnd, utf8Text } from '../../../../base/bytes.ts';
import { messageOf } from '../../../../base/error-message.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_DELETE_RANGE_REQUEST, EMPTY_RANGE_REQUEST } from '../../../../proto/gen/etcd.ts';
import type { Host } from '../../../host/host.ts';
import type { Logger } from '../../../process/log.ts';
import { loadText, parseChecked, writeChecked } from '../checked-files.ts';
import { type MasterMachine, type MasterRecord, requireRecord } from '../directory.ts';
import { MASTER_LIMITS } from '../limits.ts';
import { RECORDS } from '../records.ts';
import { put, unchangedSince } from '../store.ts';
import { onStore } from '../store-client.ts';
import { type Details, type Operation, recordOperation, redact, stamp } from './events.ts';

// Commands work without an API server, so their audit events wait for one: in the store, or else in the directory.

/** What a command or a master does. */
export interface Action {
  readonly verb: 'post' | 'put' | 'delete';
  /** The path below /keelson/v1/. */
  readonly path: string;
  readonly details?: Details;
}

interface Origin {
  readonly machine: MasterMachine;
  readonly record: MasterRecord;
}

/** The master with the peer URL `owner` records the operation. Another takes over some time after `sinceMs`. */
interface Queued {
  readonly operation: Operation;
  readonly owner: string;
  readonly sinceMs: number;
}

const PREFIX = RECORDS.audit.key;
const FILE = /^audit-\d{20}-[\w-]+\.json$/;
const CALL = { timeoutMs: MASTER_LIMITS.auditCallMs };

/** Runs a command on a master, and queues its start and its result. Errors: UsageError; those of `work`. */
export async function runAudited<T>(
  machine: MasterMachine,
  action: Action & { readonly detailsOf?: (value: T) => Details },
  work: () => Promise<T>,
): Promise<T> {
  const origin = { machine, record: requireRecord(machine) };
  const operation = operationOf(origin, action, localUser(machine));
  let usesStore = true;
  const enqueue = async (change: Partial<Operation>): Promise<void> => {
    const entry = entryOf(origin, { ...operation, ...change });
    usesStore &&= await onStore(machine, '', (kv) => store(kv, entry, 0)).catch(() => false);
    if (!usesStore)
      await spool(machine, entry).catch((error: Error) => machine.warn(`an audit event is lost: ${error.message}`));
  };
  await enqueue({});
  const value = await work().catch(async (error: unknown) => {
    await enqueue({ result: { code: 500, message: redact(messageOf(error)) } });
    throw error;
  });
  await enqueue({ result: { code: 200 }, details: { ...operation.details, ...action.detailsOf?.(value) } });
  return value;
}

/** Queues something that a running master has done or observed. */
export async function auditOwn(master: Origin & { readonly logger: Logger }, action: Action): Promise<void> {
  const operation = operationOf(master, action, { name: `keelson:master:${master.record.name}`, extra: {} });
  await spool(master.machine, entryOf(master, { ...operation, result: { code: 200 } })).catch((err: unknown) =>
    master.logger.error({ err }, 'audit events are lost'),
  );
}

/** Moves the operations that wait in the directory to the store. Errors: StoreError, DiskError. */
export async function storeSpooled(origin: Origin, kv: KvClient): Promise<void> {
  const { machine } = origin;
  for (const name of await spooledIn(machine)) {
    const file = join(machine.root, name);
    const operation = parseChecked<Partial<Queued>>(await loadText(file, machine.disk))?.operation;
    if (operation !== undefined) await store(kv, entryOf(origin, operation), 0);
    await machine.disk.remove(file);
    if (operation === undefined) throw new Error(`${file} was damaged, so its audit event is lost`);
  }
}

/**
 * Records the operations in the store, at least once each, and reports whether there were any. Without an audit log, it
 * leaves them to other masters for a bounded time. Errors: StoreError.
 */
export async function recordQueued(
  origin: Origin,
  kv: KvClient,
  auditOf: () => AuditLog | undefined,
): Promise<boolean> {
  const { machine, record } = origin;
  const range = { key: PREFIX, rangeEnd: prefixEnd(PREFIX), serializable: true, limit: MASTER_LIMITS.auditEvents };
  const { kvs, count } = await kv.range({ ...EMPTY_RANGE_REQUEST, ...range }, CALL);
  for (const [i, { key, value, modRevision }] of kvs.map(decodeKeyValue).entries()) {
    const { operation, owner, sinceMs } = JSON.parse(utf8Text(value)) as Queued;
    const ageMs = Math.abs(machine.clock.wallMs() - sinceMs);
    const mayWait = count - i <= MASTER_LIMITS.auditEvents;
    if (auditOf() === undefined) {
      if (mayWait && ageMs < MASTER_LIMITS.auditKeepMs) break;
    } else {
      if (owner !== record.peerUrl && ageMs < MASTER_LIMITS.auditTakeoverMs) continue;
      if (!(await store(kv, entryOf(origin, operation), modRevision))) continue;
      // The API server may have stopped meanwhile.
      const audit = auditOf();
      const isRecorded = audit !== undefined && (await recordOperation(audit, operation));
      if (!isRecorded && mayWait) break;
    }
    await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key }, CALL);
  }
  return count > 0;
}

type User = Pick<UserInfo, 'name' | 'extra'>;

function operationOf({ machine, record }: Origin, { verb, path, details = {} }: Action, user: User): Operation {
  const texts = Object.entries({ ...details, master: record.name });
  return {
    ...stamp(machine),
    verb,
    requestUri: `/keelson/v1/${path}`,
    user: { ...user, uid: '', groups: ['system:masters', 'system:authenticated'] },
    sourceIps: [record.address],
    userAgent: 'keelson',
    details: Object.fromEntries(texts.map(([name, text]) => [name, redact(text)])),
  };
}

function localUser({ environment }: Host): User {
  const sudoUser = environment['SUDO_USER'];
  const extra = { host: [hostname()], ...(sudoUser ? { 'sudo-user': [sudoUser] } : {}) };
  try {
    return { name: `keelson:local:${userInfo().username}`, extra };
  } catch {
    // A container's user may have no entry in /etc/passwd.
    return { name: `keelson:local:${process.getuid?.()}`, extra };
  }
}

const entryOf = ({ machine, record }: Origin, operation: Operation): Queued => ({
  operation,
  owner: record.peerUrl,
  sinceMs: machine.clock.wallMs(),
});

/** Names sort by time, and a start sorts before its result. */
const nameOf = ({ operation: { receivedAt, auditId, result } }: Queued): string =>
  `${receivedAt.replace(/\D/g, '')}-${auditId}-${result === undefined ? 0 : 1}`;

/** Writes an entry unless it has changed since `revision`, and reports whether it did. */
async function store(kv: KvClient, entry: Queued, revision: number): Promise<boolean> {
  const key = PREFIX + nameOf(entry);
  const success = [put(key, JSON.stringify(entry))];
  return (await kv.txn({ compare: [unchangedSince(key, revision)], success, failure: [] }, CALL)).succeeded;
}

async function spool(machine: MasterMachine, entry: Queued): Promise<void> {
  if ((await spooledIn(machine)).length >= MASTER_LIMITS.auditEvents)
    throw new Error(`too many wait in ${machine.root}`);
  const file = join(machine.root, `audit-${nameOf(entry)}.json`);
  await writeChecked(file, entry, machine.disk);
  // The master must be able to read what a command under sudo wrote.
  await machine.copyOwner(file, machine.files.exists(machine.record) ? machine.record : machine.root);
}

const spooledIn = async ({ root, disk }: MasterMachine): Promise<readonly string[]> =>
  (await disk.list(root)).filter((name) => FILE.test(name));
