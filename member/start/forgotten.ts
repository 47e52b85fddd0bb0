import { shell } from '../../base/shell-word.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { MemberConfig } from '../config.ts';
import { hex } from '../peers/hello.ts';

/** The cluster knows the member, whose directory lacks its votes and acknowledged entries. */
export class ForgottenError extends StoreError {
  constructor(message: string) {
    super('INTERNAL', message);
  }
}

/**
 * Returns the command that replaces a member whose log is lost, to be run on its machine. `clientUrls` are those of the
 * other members, if known, and `tls` has the client flags for https URLs.
 */
export function rebuildCommand(
  config: MemberConfig,
  clientUrls: readonly string[],
  tls: readonly string[] = ['--cacert', 'FILE', '--cert', 'FILE', '--key', 'FILE'],
): string {
  if (config.rebuildCommand !== undefined) return config.rebuildCommand;
  const { name, dataDir, walDir, advertisePeerUrls } = config;
  const endpoints = clientUrls.length > 0 ? clientUrls.join(',') : 'CLIENT-URLS-OF-THE-OTHERS';
  const secured = clientUrls.some((url) => url.startsWith('https:')) ? tls : [];
  const wal = walDir === undefined ? [] : ['--wal-dir', walDir];
  return shell`keelson cluster rebuild --endpoints ${endpoints} ${secured} --name ${name} --peer-url ${advertisePeerUrls[0] ?? ''} --data-dir ${dataDir} ${wal}`;
}

/**
 * Explains why a member with an empty data directory cannot rejoin a cluster that knows it, and what to do. `members`
 * is another member's member list, and `empty` lists the members known to have no data, including this one.
 */
export function forgottenText(
  config: MemberConfig,
  cluster: { readonly self: bigint; readonly members: readonly Member[]; readonly empty: readonly bigint[] },
): string {
  const { self, members, empty } = cluster;
  const who = `member ${hex(self)} ("${config.name}") has already been bootstrapped, and its data directory is empty`;
  const others = members.filter(({ ID }) => ID !== self);
  const whole = others.filter(({ ID }) => !empty.includes(ID));
  const voters = members.filter(({ isLearner }) => !isLearner);
  const isMajorityLeft = 2 * voters.filter((member) => whole.includes(member)).length > voters.length;
  if (members.length > 0 && !isMajorityLeft) {
    const names = whole.map(nameOf).join(' and ');
    return `${who}, as are those of so many others that the cluster has no majority any more: no new cluster is created over the data that ${names} still has. Put the data of the others back; or restore all of them from a backup (keelson snapshot restore); or start ${names} with --force-new-cluster, and then run on each of the others: ${rebuildCommand(config, urlsOf(whole))}`;
  }
  return `${who}: it has lost its votes and acknowledged entries, so it must not rejoin. Put its data back, or let a new member take its place. On this machine: ${rebuildCommand(config, urlsOf(whole))}`;
}

/** Explains why a member restored from a backup cannot join a cluster that has run since that backup. */
export function restoredAloneText(
  config: MemberConfig,
  { self, members }: { readonly self: bigint; readonly members: readonly Member[] },
): string {
  const urls = urlsOf(members.filter(({ ID }) => ID !== self));
  return `member ${hex(self)} ("${config.name}") was restored from a backup, but its cluster has run since then: it has lost its votes and acknowledged entries, so it must not rejoin. Stop and restore all members, or let a new member take its place. On this machine: ${rebuildCommand(config, urls)}`;
}

/** Explains why a member whose log ends before an entry that it had acknowledged cannot continue. */
export function rolledBackText(
  config: MemberConfig,
  { self, members }: { readonly self: bigint; readonly members: readonly Member[] },
): string {
  const urls = urlsOf(members.filter(({ ID }) => ID !== self));
  return `member ${hex(self)} ("${config.name}") has lost entries that it had acknowledged, as after a return to an earlier image of its disk, so it must not vote again. Put its newest data back, or let a new member take its place. On this machine: ${rebuildCommand(config, urls)}`;
}

/** Reports whether a member has run in this cluster. It publishes its client URLs as soon as there is a leader. */
export function hasTakenPart(members: readonly Member[], member: bigint): boolean {
  return members.some(({ ID, clientURLs }) => ID === member && clientURLs.length > 0);
}

/** Describes the members that a founder is waiting for. `why` is the reason why each is not connected. */
export function missingText(missing: readonly { readonly founder: Member; readonly why: string | undefined }[]): {
  readonly missing: string;
  readonly reason: string;
} {
  const texts = missing.map(
    ({ founder: { name, peerURLs }, why = 'it has not answered' }) => `${name}=${peerURLs.join()} (${why})`,
  );
  return { missing: texts.join(', '), reason: missing.some(isOfOther) ? OF_OTHER : NOT_THERE };
}

const NOT_THERE =
  'a cluster is created when every member of --initial-cluster has said that it has no data: one that is missing may hold an older cluster. Start it, or leave it out of --initial-cluster and add it later';
const OF_OTHER =
  'a member of --initial-cluster belongs to another cluster. To join that one, add this member to it (etcdctl member add) and start this member with --initial-cluster-state existing. To found a cluster together, start all of them with the same --initial-cluster and --initial-cluster-token';

/** Reports whether the peer is in another cluster. Ids derive from the flags, except those of members added later. */
function isOfOther({ why = '' }: { readonly why: string | undefined }): boolean {
  return /^cluster id |^member \w+ was expected/.test(why);
}

function urlsOf(members: readonly Member[]): readonly string[] {
  return members.flatMap(({ clientURLs }) => clientURLs);
}

function nameOf({ ID, name }: Member): string {
  return name === '' ? hex(ID) : name;
}
