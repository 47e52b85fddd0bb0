import type { TxnRequest } from '../../proto/gen/etcd.ts';
import { type Row, runTxn, type TxnAnswer, type TxnResult } from '../models/txn.ts';
import type { Violations } from './operation.ts';
import { type Change, type RevisionLog, type StoreState, sameKeyState, textOfKey } from './revision-log.ts';

/** A transaction as recorded by its client. Every put has a unique value. */
export interface TxnRecord {
  readonly client: number;
  readonly request: TxnRequest;
  /** The response, or undefined if the transaction's outcome is unknown. */
  readonly answer: TxnResult['answer'] | undefined;
  /** The revision in the response header. */
  readonly revision: number;
}

/**
 * Checks multi-key transactions exactly. No search for an order is needed, because the store's revisions define it.
 * Each transaction is replayed on a simple model at the revision of its response: either it created that revision,
 * which contains exactly its changes, or it changed nothing and saw the state at it. Together with `checkRevisions`,
 * which checks those revisions against real time, this proves strict serializability.
 */
export function checkTransactions(log: RevisionLog, records: readonly TxnRecord[]): Violations {
  return records.flatMap((record) => (record.answer === undefined ? [] : checkOne(log, record, record.answer)));
}

/** Reports whether the transaction created the revision of its response, as opposed to only reading. */
export function madeRevision(log: RevisionLog, { request, answer, revision }: TxnRecord): boolean {
  return answer !== undefined && asWriter(log, request, revision, answer) === undefined;
}

function checkOne(log: RevisionLog, { client, request, revision }: TxnRecord, answer: TxnResult['answer']): Violations {
  const asWrite = asWriter(log, request, revision, answer);
  if (asWrite === undefined) return [];
  const asRead = asReader(log, request, revision, answer);
  if (asRead === undefined) return [];
  return [`transaction of client ${client} at revision ${revision}: as a write ${asWrite}; as a read ${asRead}`];
}

/** Returns why the transaction cannot have created the revision, or undefined if it can have. */
function asWriter(
  log: RevisionLog,
  request: TxnRequest,
  revision: number,
  answer: TxnResult['answer'],
): string | undefined {
  const before = log.stateAt(revision - 1);
  const result = runTxn(request, { state: before, revision, past: (at) => log.stateAt(at) });
  if (result.state === before) return 'it changes nothing';
  return differenceOfStates(log.stateAt(revision), result.state, revision) ?? differenceOf(answer, result.answer);
}

/** Returns why the transaction cannot have been a pure read at the revision, or undefined if it can have been. */
function asReader(
  log: RevisionLog,
  request: TxnRequest,
  revision: number,
  answer: TxnResult['answer'],
): string | undefined {
  const state = log.stateAt(revision);
  const result = runTxn(request, { state, revision: revision + 1, past: (at) => log.stateAt(at) });
  return result.state === state ? differenceOf(answer, result.answer) : 'it would have changed something';
}

function differenceOfStates(there: StoreState, wanted: StoreState, revision: number): string | undefined {
  for (const key of new Set([...there.keys(), ...wanted.keys()])) {
    const [is, should] = [there.get(key), wanted.get(key)];
    if (!sameKeyState(is, should)) return `${key} is ${textOfKey(is)} at ${revision}, not ${textOfKey(should)}`;
  }
  return undefined;
}

/** Returns the first difference between two responses, or undefined if they are equal. */
function differenceOf(said: TxnAnswer, wanted: TxnAnswer): string | undefined {
  if (said.type === 'txn' && wanted.type === 'txn') {
    if (said.succeeded !== wanted.succeeded || said.answers.length !== wanted.answers.length)
      return `it received ${said.succeeded ? 'success' : 'failure'} of ${said.answers.length} operations, not ${wanted.succeeded ? 'success' : 'failure'} of ${wanted.answers.length}`;
    for (const [i, answer] of said.answers.entries()) {
      const difference = differenceOf(answer, wanted.answers[i] as TxnAnswer);
      if (difference !== undefined) return `operation ${i}: ${difference}`;
    }
    return undefined;
  }
  const [is, should] = [textOf(said), textOf(wanted)];
  return is === should ? undefined : `received ${is}, not ${should}`;
}

function textOf(answer: TxnAnswer): string {
  const rows = (list: readonly Row[]): string => list.map(([key, row]) => `${key}=${textOfKey(row)}`).join(', ');
  switch (answer.type) {
    case 'put':
      return `a put over ${answer.previous === undefined ? 'nothing' : rows([answer.previous])}`;
    case 'delete':
      return `${answer.deleted} deleted: ${rows(answer.previous)}`;
    case 'range':
      return `${answer.count} keys${answer.more ? ' and more' : ''}: ${rows(answer.rows)}`;
    case 'txn':
      return `a nested transaction (${answer.succeeded}) of ${answer.answers.map(textOf).join('; ')}`;
  }
}

/** Checks that the log contains no value that a rejected transaction would have put. */
export function checkRefused(
  log: RevisionLog,
  refused: readonly { readonly client: number; readonly values: readonly string[] }[],
): Violations {
  const there = new Map<string, number>();
  for (let revision = 2; revision <= log.last; revision++)
    for (const { value } of (log.changesAt(revision) ?? []) as readonly Change[])
      if (value !== undefined) there.set(value, revision);
  return refused.flatMap(({ client, values }) =>
    values
      .filter((value) => there.has(value))
      .map((value) => `client ${client} was refused, and ${value} is there at revision ${there.get(value)}`),
  );
}
