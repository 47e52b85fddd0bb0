import type { AuthChange, Command } from './gen/command.ts';
import type { PutRequest, RequestOp, TxnRequest } from './gen/etcd.ts';

export type CommandBody = NonNullable<Command['body']>;
type Name = CommandBody['case'];

/** The quota overhead per key and the quota cost of a lease. Source: etcd server/storage/quota.go. */
const KEY_OVERHEAD_BYTES = 256;
export const LEASE_BYTES = 64;

interface Rules<Body> {
  /** The format that introduced the command. A new command takes a format that no release has. */
  readonly format: number;
  /**
   * Set if every supported release understands it, so that it may be proposed whatever the cluster's format. It does
   * not raise that format.
   */
  readonly isUngated?: true;
  /** The bytes that it may add. A command that costs 0 is never rejected for lack of space. */
  readonly cost: 0 | ((body: Body) => number);
  /** What happens to it under a cluster-wide CORRUPT alarm. Source: etcd's applierV3Corrupt. */
  readonly ifCorrupt: 'rejected' | 'applied';
  /**
   * Which store runs it until a takeover has switched. With `etcd`, a member forwards it. With `neither`, the user must
   * make the change in etcd.
   */
  readonly inTakeover: 'etcd' | 'both' | 'members' | 'neither';
}

/** The rules of every command. A command of command.proto without a row does not compile. */
export const COMMAND_RULES = {
  put: { format: 1, cost: ({ put }) => costOfPut(put), ifCorrupt: 'rejected', inTakeover: 'etcd' },
  deleteRange: { format: 1, cost: 0, ifCorrupt: 'rejected', inTakeover: 'etcd' },
  txn: { format: 1, cost: ({ txn }) => costOfTxn(txn), ifCorrupt: 'rejected', inTakeover: 'etcd' },
  // A watch does not report compactions, so the copy needs the command too.
  compaction: { format: 1, cost: 0, ifCorrupt: 'rejected', inTakeover: 'both' },
  leaseGrant: { format: 1, cost: () => LEASE_BYTES, ifCorrupt: 'rejected', inTakeover: 'etcd' },
  leaseRevoke: { format: 1, cost: 0, ifCorrupt: 'rejected', inTakeover: 'etcd' },
  leaseTimes: { format: 1, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  auth: { format: 1, cost: 0, ifCorrupt: 'applied', inTakeover: 'neither' },
  alarm: { format: 1, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  memberAdd: { format: 1, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  memberPromote: { format: 1, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  memberRemove: { format: 1, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  memberUpdate: { format: 1, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  memberAttributes: { format: 1, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  clusterFormat: { format: 2, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  stateHashMark: { format: 2, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  stateHashVote: { format: 2, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  // Only clusters that a takeover founded have it.
  takeover: { format: 3, isUngated: true, cost: 0, ifCorrupt: 'applied', inTakeover: 'members' },
  // Only recovered clusters have it.
  revisionRaise: { format: 4, isUngated: true, cost: 0, ifCorrupt: 'applied', inTakeover: 'neither' },
} as const satisfies { readonly [K in Name]: Rules<Extract<CommandBody, { readonly case: K }>> };

/** The commands that a member forwards to etcd during a takeover. */
export type ForwardedBody = {
  [K in Name]: (typeof COMMAND_RULES)[K]['inTakeover'] extends 'etcd' | 'both'
    ? Extract<CommandBody, { readonly case: K }>
    : never;
}[Name];

/** Returns the bytes that a command may add. Source: etcd server/storage/quota.go (3.6.14). */
export function costOf(body: CommandBody): number {
  const { cost } = COMMAND_RULES[body.case] as Rules<CommandBody>;
  return cost === 0 ? 0 : cost(body);
}

const AUTH_ADDITIONS: ReadonlySet<NonNullable<AuthChange['change']>['case'] | undefined> = new Set([
  'userAdd',
  'userGrantRole',
  'roleAdd',
  'roleGrantPermission',
] as const);

/** Reports whether a command adds to the users and roles, which take memory but do not count towards the quota. */
export function growsAuth(body: CommandBody): boolean {
  return body.case === 'auth' && AUTH_ADDITIONS.has(body.auth.change?.case);
}

/** Reports whether a command would make the copy of an etcd differ from it. */
export function changesCopy(body: CommandBody): boolean {
  if (body.case === 'auth' && body.auth.change?.case === 'authenticate') return false; // It only issues a token.
  const { inTakeover } = COMMAND_RULES[body.case];
  return inTakeover === 'etcd' || inTakeover === 'neither';
}

function costOfPut({ key, value }: PutRequest): number {
  return KEY_OVERHEAD_BYTES + key.length + value.length;
}

/** A transaction costs as much as its larger branch, including nested ones. */
function costOfTxn({ success, failure }: TxnRequest): number {
  const sum = (ops: readonly RequestOp[]): number => ops.reduce((total, op) => total + costOfOp(op), 0);
  return Math.max(sum(success), sum(failure));
}

function costOfOp({ request }: RequestOp): number {
  if (request?.case === 'requestPut') return costOfPut(request.requestPut);
  return request?.case === 'requestTxn' ? costOfTxn(request.requestTxn) : 0;
}
