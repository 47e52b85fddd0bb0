import { assert } from '../../base/assert.ts';
import type { Index, MemberId, Revision, Term } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { COMMAND_FORMAT, type OpenedCommand, openCommand } from '../../proto/command.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import type { Identity, TakeoverRow } from '../../proto/gen/command.ts';
import type { Member, RangeRequest, RequestOp, TxnRequest } from '../../proto/gen/etcd.ts';
import { decodeConfChange } from '../../raft/conf-change.ts';
import type { ConfChange, ConfState, Entry } from '../../raft/types.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import type { BackendOp } from '../backend/backend.ts';
import type { GrantedLeases } from '../lease/deadlines.ts';
import { freezeIndex } from '../mvcc/checkpoint.ts';
import { isWanted } from '../mvcc/compaction.ts';
import { type HashKv, planHash } from '../mvcc/hash.ts';
import { changedKeys, type HistoryRow, historyOf } from '../mvcc/history.ts';
import { keptBytes } from '../mvcc/kept-bytes.ts';
import type { Repack } from '../mvcc/keys.ts';
import { type EntryInput, type Need, NO_INPUT, type RevisionPair } from '../mvcc/loaded-values.ts';
import { planRange } from '../mvcc/range.ts';
import { planTxn, type TxnPlan } from '../mvcc/read-txn.ts';
import { responseBytes } from '../mvcc/response-size.ts';
import { applyAlarm } from './commands/alarm.ts';
import { applyAuth } from './commands/auth.ts';
import { applyClusterFormat, STATE_HASH_FORMAT } from './commands/cluster-format.ts';
import { applyCompact } from './commands/compact.ts';
import { applyDeleteRange } from './commands/delete-range.ts';
import { applyLeaseGrant } from './commands/lease-grant.ts';
import { applyLeaseRevoke } from './commands/lease-revoke.ts';
import { applyConfChange, applyMemberRecord } from './commands/member.ts';
import { applyPut } from './commands/put.ts';
import { applyRevisionRaise } from './commands/revision-raise.ts';
import { applyStateHashMark, applyStateHashVote } from './commands/state-hash.ts';
import { applyTakeover } from './commands/takeover.ts';
import { applyTxn } from './commands/txn.ts';
import type { ActiveAlarm, Applied, Checkpoint, EntryWrites, Machine, RangePlan } from './machine.ts';
import { type MachineMemory, memoryOf } from './memory-size.ts';
import { deletedKeysOf, needsOf } from './needs.ts';
import { checkCommand } from './permitted.ts';
import { refusalOf, usedBytes } from './quota.ts';
import { appliedRow, confRow, memberRow, stateHashRow } from './rows.ts';
import { type Effect, State } from './state.ts';
import type { StateHashView } from './state-hash.ts';

export interface MachineOptions {
  /** The initial members of a new cluster, before the first entry. */
  readonly bootstrap?: { readonly members: readonly Member[]; readonly conf: ConfState };
}

/** Creates a machine that has applied no entries. */
export function createMachine(options: MachineOptions = {}): Machine {
  const state = new State();
  if (options.bootstrap !== undefined) {
    const { members, conf } = options.bootstrap;
    for (const member of members) {
      state.membership.set(member);
      state.rows.push(memberRow(member));
    }
    state.membership.conf = conf;
    state.rows.push(confRow(conf));
  }
  return new ReplicatedMachine(state);
}

/** Implements Machine on a State. The methods are documented in `machine.ts`. */
export class ReplicatedMachine implements Machine {
  readonly #state: State;
  /** The command that `peek` decoded, cached for the following `apply` of the same entry. */
  #opened: OpenedCommand | undefined;
  #openedOf: Entry | undefined;
  #confChange: ConfChange | undefined;
  /** Where the rows of the last entry begin, and whether they were hashed. */
  #firstRow = 0;
  #isHashed = false;

  constructor(state: State) {
    this.#state = state;
    this.#state.compaction.allow(state.rows.length === 0 ? state.store.compactRevision : 0);
  }

  get applied(): Index {
    return this.#state.applied as Index;
  }

  get appliedTerm(): Term {
    return this.#state.appliedTerm as Term;
  }

  get revision(): Revision {
    return this.#state.store.revision as Revision;
  }

  get compactRevision(): Revision {
    return this.#state.store.compactRevision as Revision;
  }

  get clusterFormat(): number {
    return this.#state.clusterFormat;
  }

  get stateHash(): StateHashView {
    return this.#state.stateHash;
  }

  get largestValueBytes(): number {
    return this.#state.store.largestBytes;
  }

  get takeover(): TakeoverRow {
    return this.#state.takeover;
  }

  needs(entry: Entry, input: EntryInput): readonly Need[] {
    if (entry.type !== 'normal') return NOTHING;
    const state = this.#state;
    const command = this.#peek(entry);
    if (command.type !== 'command') return NOTHING;
    state.store.beginEntry(input, command.id);
    const needs = needsOf(state, command.body);
    state.store.endEntry();
    return needs.length === 0 || errorOf(state, command) === undefined ? needs : NOTHING;
  }

  deletedKeys(entry: Entry): number {
    const command = entry.type === 'normal' ? this.#peek(entry) : undefined;
    return command?.type === 'command' ? deletedKeysOf(this.#state, command.body) : 0;
  }

  apply(entry: Entry, input = NO_INPUT): Applied {
    const state = this.#state;
    assert(entry.index === state.applied + 1, 'entries are applied in order, each once');
    this.#confChange = undefined;
    this.#firstRow = state.rows.length;
    const opened = this.#open(entry);
    const commandId = opened.type === 'empty' ? 0n : opened.id;
    state.store.beginEntry(input, commandId);
    const effect = entry.type === 'conf' ? this.#applyConf(entry, opened) : this.#applyCommand(opened, entry);
    const { omittedEvents } = state.store;
    state.store.endEntry();
    this.#isHashed = effect.isUnhashed !== true && state.clusterFormat >= STATE_HASH_FORMAT;
    if (this.#isHashed) state.stateHash.add(entry.index, state.rows, this.#firstRow);
    state.applied = entry.index;
    state.appliedTerm = entry.term;
    return {
      index: entry.index,
      commandId,
      outcome: effect.outcome,
      revision: this.revision,
      events: effect.events ?? NOTHING,
      omittedEvents,
      leases: effect.leases ?? NOTHING,
      auth: effect.auth,
      diverged: effect.diverged,
    };
  }

  confChange(): ConfChange | undefined {
    return this.#confChange;
  }

  lastWrites(): EntryWrites {
    const { clusterFormat, stateHash } = this.#state;
    const rows = this.#state.rows.slice(this.#firstRow);
    if (!this.#isHashed && clusterFormat >= STATE_HASH_FORMAT) rows.push(stateHashRow(stateHash.toRow()));
    return { rows, isHashed: this.#isHashed };
  }

  takeWrites(): readonly BackendOp[] {
    const { rows, applied, appliedTerm, compaction, store } = this.#state;
    this.#state.rows = [];
    compaction.allow(store.compactRevision);
    rows.push(appliedRow(applied, appliedTerm));
    if (this.#state.clusterFormat >= STATE_HASH_FORMAT) rows.push(stateHashRow(this.#state.stateHash.toRow()));
    return rows;
  }

  range(request: RangeRequest): RangePlan {
    return planRange(this.#state.store, request);
  }

  readTxn(request: TxnRequest): TxnPlan {
    return planTxn(this.#state.store, request);
  }

  history(
    from: Revision,
    to: Revision,
    limitRevisions: number,
    range?: { readonly key: string; readonly rangeEnd: string },
  ): readonly HistoryRow[] {
    return historyOf(this.#state.store, from, to, limitRevisions, range);
  }

  countChanges(from: number, to: number): number {
    const { changes } = this.#state.store;
    return changes.positionOf(to + 1) - changes.positionOf(from);
  }

  changedKeys(revision: number): readonly [string, string] {
    return changedKeys(this.#state.store, revision);
  }

  hashKv(revision: number): HashKv | { readonly error: StoreError } {
    return planHash(this.#state.store, revision);
  }

  compactionStep(maxKeys: number): boolean {
    return this.#state.compaction.step(maxKeys);
  }

  keptBytes(ends: readonly RevisionPair[], through: number): Generator<void, readonly number[]> {
    return keptBytes(this.#state.store, ends, through);
  }

  isWanted(key: Uint8Array, value: Uint8Array): boolean {
    return isWanted(this.#state.store, key, value);
  }

  lease(id: bigint): { readonly grantedTtlSeconds: number; readonly keys: readonly string[] } | undefined {
    return this.#state.lessor.get(id);
  }

  leaseKeys(id: bigint): ReadonlySet<string> | undefined {
    return this.#state.lessor.keysOf(id);
  }

  leaseIds(): readonly bigint[] {
    return this.#state.lessor.ids();
  }

  get grantedLeases(): GrantedLeases {
    return this.#state.lessor.granted;
  }

  forbids(identity: Identity | undefined, body: CommandBody): StoreError | undefined {
    return checkCommand(this.#state, identity, body);
  }

  get auth(): AuthStore {
    return this.#state.auth;
  }

  members(): readonly Member[] {
    return this.#state.membership.all();
  }

  conf(): ConfState {
    return this.#state.membership.conf;
  }

  isMemberRemoved(id: MemberId): boolean {
    return this.#state.membership.isRemoved(id);
  }

  alarms(type: number): readonly ActiveAlarm[] {
    return this.#state.alarms.list(type);
  }

  refusal(body: CommandBody, quotaBytes: number): StoreError | undefined {
    return refusalOf(this.#state, body, quotaBytes);
  }

  checkpoint(): Checkpoint {
    const { store, applied, appliedTerm } = this.#state;
    const { revision, compactRevision } = store;
    return { applied, appliedTerm, revision, compactRevision, ...freezeIndex(store) };
  }

  limitCache(limitBytes: number): void {
    this.#state.store.slabs.limit(limitBytes);
  }

  cache(at: RevisionPair, value: Uint8Array, options: { readonly displaces: boolean }): void {
    this.#state.store.cache(at, value, options);
  }

  cacheState(): { readonly limitBytes: number; readonly uncachedBytes: number } {
    const { limitBytes, uncachedBytes } = this.#state.store.slabs;
    return { limitBytes, uncachedBytes };
  }

  check(): void {
    this.#state.store.check();
  }

  size(): { readonly keys: number; readonly liveBytes: number; readonly usedBytes: number } {
    const { keys, slabs } = this.#state.store;
    return { keys: keys.live.size, liveBytes: slabs.liveBytes, usedBytes: usedBytes(this.#state) };
  }

  memory(): MachineMemory {
    return memoryOf(this.#state);
  }

  responseBytes(op: RequestOp): number {
    return responseBytes(this.#state.store, op);
  }

  planRepack(): Repack | undefined {
    return this.#state.compaction.isDone ? this.#state.store.keys.planRepack() : undefined;
  }

  repackStep(maxKeys: number): boolean {
    return this.#state.store.keys.repackStep(maxKeys);
  }

  #peek(entry: Entry): OpenedCommand {
    if (this.#openedOf !== entry || this.#opened === undefined) this.#opened = openCommand(entry.data);
    this.#openedOf = entry;
    return this.#opened;
  }

  /** Decodes an entry's command, which for a conf entry is in the change's context. Errors: see `newerFormat`. */
  #open(entry: Entry): OpenedCommand {
    const known = this.#openedOf === entry ? this.#opened : undefined;
    this.#opened = undefined;
    this.#openedOf = undefined;
    const data = entry.type === 'conf' ? (decodeConfChange(entry.data)?.context ?? EMPTY_BYTES) : entry.data;
    const opened = known ?? openCommand(data);
    if (opened.type === 'newer') throw newerFormat(opened.format);
    return opened;
  }

  #applyCommand(opened: OpenedCommand, { index }: Entry): Effect {
    if (opened.type === 'unknown') return notUnderstood(opened.reason);
    if (opened.type !== 'command') return NO_EFFECT;
    const error = errorOf(this.#state, opened);
    return error === undefined ? dispatch(this.#state, opened.body, index) : { outcome: { type: 'error', error } };
  }

  #applyConf(entry: Entry, opened: OpenedCommand): Effect {
    const change = decodeConfChange(entry.data);
    const refusal = opened.type === 'command' ? checkCommand(this.#state, opened.identity, opened.body) : undefined;
    let effect: Effect;
    if (change === undefined) effect = notUnderstood('the configuration change is malformed');
    else if (opened.type === 'unknown') effect = notUnderstood(opened.reason);
    else if (refusal !== undefined) effect = { outcome: { type: 'error', error: refusal } };
    else effect = applyConfChange(this.#state, change, opened.type === 'command' ? opened.body : undefined);
    const accepted = effect.outcome.type === 'member' ? change : undefined;
    this.#confChange = accepted ?? REFUSED;
    return effect;
  }
}

const NOTHING: readonly never[] = [];

/** An empty change, which Raft rejects unless the configuration is joint. */
const REFUSED: ConfChange = { transition: 'auto', changes: [], context: EMPTY_BYTES };

const NO_EFFECT: Effect = { outcome: { type: 'none' } };

/** Returns the error of a command that its user may not run, or that an alarm or the quota forbids. */
function errorOf(
  state: State,
  { body, identity, quotaBytes }: Extract<OpenedCommand, { type: 'command' }>,
): StoreError | undefined {
  return checkCommand(state, identity, body) ?? refusalOf(state, body, quotaBytes);
}

function dispatch(state: State, body: CommandBody, index: number): Effect {
  switch (body.case) {
    case 'put':
      return applyPut(state, body.put);
    case 'deleteRange':
      return applyDeleteRange(state, body.deleteRange);
    case 'txn':
      return applyTxn(state, body.txn);
    case 'compaction':
      return applyCompact(state, body.compaction);
    case 'revisionRaise':
      return applyRevisionRaise(state, body.revisionRaise);
    case 'leaseGrant':
      return applyLeaseGrant(state, body.leaseGrant);
    case 'leaseRevoke':
      return applyLeaseRevoke(state, body.leaseRevoke);
    case 'leaseTimes':
      return { outcome: { type: 'leaseTimes', times: body.leaseTimes } };
    case 'auth':
      return applyAuth(state, body.auth);
    case 'memberUpdate':
    case 'memberAttributes':
      return applyMemberRecord(state, body);
    case 'alarm':
      return applyAlarm(state, body.alarm);
    case 'takeover':
      return applyTakeover(state, body.takeover);
    case 'clusterFormat':
      return { ...applyClusterFormat(state, body.clusterFormat), isUnhashed: true };
    case 'stateHashMark':
      return { ...applyStateHashMark(state, index), isUnhashed: true };
    case 'stateHashVote':
      return { ...applyStateHashVote(state, body.stateHashVote), isUnhashed: true };
    case 'memberAdd':
    case 'memberPromote':
    case 'memberRemove':
      return notUnderstood('a change of the configuration outside of a conf entry');
  }
}

function notUnderstood(reason: string): Effect {
  return { outcome: { type: 'error', error: new StoreError('UNKNOWN', reason) } };
}

/**
 * Returns the error for a member that was downgraded after the cluster moved to a newer format. The member must stop:
 * if it skipped the command, as it skips those that no member understands, its state would diverge.
 */
export function newerFormat(format: number): StoreError {
  return new StoreError(
    'UNIMPLEMENTED',
    `the cluster writes commands of format ${format}, this version understands ${COMMAND_FORMAT}: upgrade this member`,
  );
}
