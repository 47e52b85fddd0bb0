import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import { connectKvClient, type KvClientOptions } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { statusOf } from '../../etcd-client/status.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import type { Member, StatusResponse } from '../../proto/gen/etcd.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { BackupState, MemberState, StoreState } from '../page/contract.ts';

/** Returns the state of a store's backup. */
export type ObserveBackup = (store: KvClientOptions) => Promise<BackupState>;

/** Queries the state of a store's members over persistent connections. */
export class StoreMembers {
  readonly #options: KvClientOptions;
  readonly #cluster: KvClient;
  readonly #clients = new Map<string, KvClient>();
  #members: readonly Member[] = [];
  /** Returns the current or a very recent state. Errors: StatusError 502 if no member was ever found. */
  readonly state = shareResult(CONSOLE_LIMITS.memberStateMs, () => this.#ask());
  /** The same for the backup. It returns null if that is unknown. */
  readonly backup: () => Promise<BackupState | null>;

  constructor(options: KvClientOptions, observeBackup?: ObserveBackup) {
    this.#options = options;
    this.#cluster = connectKvClient(options);
    this.backup = shareResult(CONSOLE_LIMITS.backupMs, async () => observeBackup?.(options).catch(() => null) ?? null);
  }

  async close(): Promise<void> {
    await Promise.all([this.#cluster, ...this.#clients.values()].map((client) => client.close()));
  }

  async #ask(): Promise<StoreState> {
    await this.#readMembers();
    const answers = await Promise.all(this.#members.map((member) => this.#askMember(member)));
    return storeState(this.#members, answers);
  }

  /** Refreshes the member list from any member. Keeps the previous list if none responds. */
  async #readMembers(): Promise<void> {
    try {
      const { members } = await this.#cluster.memberList(
        { linearizable: false },
        { timeoutMs: CONSOLE_LIMITS.memberMs },
      );
      this.#members = [...members].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
    } catch (error) {
      if (this.#members.length === 0) throw new StatusError(502, `no member of the store answers: ${textOf(error)}`);
    }
  }

  async #askMember({ clientURLs, ID }: Member): Promise<StatusResponse | string> {
    const url = clientURLs[0];
    if (url === undefined) return 'it has not started yet';
    let client = this.#clients.get(url);
    if (client === undefined) {
      client = connectKvClient({ ...this.#options, endpoints: [url] });
      this.#clients.set(url, client);
    }
    try {
      const answer = await client.status({ timeoutMs: CONSOLE_LIMITS.memberMs });
      return answer.header?.memberId === ID ? answer : 'another member answers at its address';
    } catch (error) {
      return textOf(error);
    }
  }
}

/** Returns a function whose calls within `freshMs` share one result. */
function shareResult<T>(freshMs: number, ask: () => T): () => T {
  let latest: { readonly askedMs: number; readonly result: T } | undefined;
  return () => {
    const nowMs = performance.now();
    if (latest === undefined || nowMs - latest.askedMs > freshMs) latest = { askedMs: nowMs, result: ask() };
    return latest.result;
  };
}

/** Combines the members' responses. A string in place of a response is the reason why that member did not respond. */
export function storeState(
  members: readonly Member[],
  answers: readonly (StatusResponse | string | undefined)[],
): StoreState {
  const statuses = answers.filter((answer) => typeof answer === 'object');
  const term = Math.max(0, ...statuses.map(({ raftTerm }) => raftTerm));
  // A member that has just started knows the term before it hears of the leader.
  const leaderId = statuses.find((each) => each.raftTerm === term && each.leader !== 0n)?.leader;
  const leader = statuses.find(({ header }) => header?.memberId === leaderId);
  return {
    leader: leader === undefined ? null : (members.find(({ ID }) => ID === leaderId)?.name ?? null),
    term,
    revision: Math.max(0, ...statuses.map(({ header }) => header?.revision ?? 0)),
    members: members.map((member, i) => stateOf(member, answers[i], leader)),
    alarms: [...new Set(statuses.flatMap(({ errors }) => errors))],
  };
}

function stateOf(
  { name, ID, isLearner }: Member,
  answer: StatusResponse | string | undefined,
  leader: StatusResponse | undefined,
): MemberState {
  const identity = { name, id: ID.toString(16), ...(isLearner && { isLearner }) };
  if (typeof answer !== 'object') return { ...identity, role: 'down', error: answer ?? 'no answer' };
  return {
    ...identity,
    role: answer === leader ? 'leader' : answer.isLearner ? 'learner' : 'follower',
    version: answer.version,
    logIndex: answer.raftAppliedIndex,
    ...(leader !== undefined && { lag: Math.max(0, leader.raftAppliedIndex - answer.raftAppliedIndex) }),
    sizeBytes: answer.dbSize,
    inUseBytes: answer.dbSizeInUse,
  };
}

function textOf(error: unknown): string {
  if (error instanceof StoreError) return /^(?:TIMEOUT|DEADLINE)/.test(error.code) ? 'no answer' : statusOf(error).text;
  return messageOf(error);
}
