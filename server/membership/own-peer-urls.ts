import { shell } from '../../base/shell-word.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Logger } from '../../io/interfaces.ts';
import type { Member } from '../../member/member.ts';
import type { Member as Entry } from '../../proto/gen/etcd.ts';

/** How long a member may lack a quorum before it reports an outdated peer URL, and the interval of that report. */
const REPORT = { firstMs: 5000, everyMs: 30_000 } as const;

/** Reports whether two lists have the same URLs, in any order. */
export const isSameUrls = (a: readonly string[], b: readonly string[]): boolean =>
  a.toSorted().join() === b.toSorted().join();

/** Says that the cluster lists a member under other peer URLs than it has, and how to correct that with a quorum. */
export const describeOutdated = ({ ID, name, peerURLs }: Entry, urls: readonly string[]): string =>
  `the cluster lists ${name} with the outdated peer URL ${peerURLs.join()}, but it has ${urls.join()}: run ${shell`etcdctl member update ${ID.toString(16)} --peer-urls=${urls.join()}`}`;

/**
 * Compares the configured peer URLs with the member's entry, once after its start. A sole voter updates the entry. Any
 * other member only logs the difference: it may be a copy, whose original still has that entry.
 */
export async function checkOwnPeerUrls(member: Member, ready: Promise<void>, logger: Logger): Promise<void> {
  const { clock } = member.io;
  const urls = member.config.advertisePeerUrls;
  const outdated = (): Entry | undefined =>
    member.machine.members().find(({ ID, peerURLs }) => ID === member.id && !isSameUrls(peerURLs, urls));
  const warn = (entry: Entry | undefined, more = ''): void => {
    if (entry !== undefined) logger.warn({ reason: describeOutdated(entry, urls) + more }, 'outdated peer URL');
  };
  const report = (): void => {
    if (!member.isRunning) return;
    warn(outdated(), WITHOUT_QUORUM);
    cancel = clock.after(REPORT.everyMs, report);
  };
  let cancel = clock.after(REPORT.firstMs, report);
  await Promise.race([ready, member.ended]);
  cancel();
  if (!member.isRunning) return;
  try {
    // The log may have an update that is not applied yet.
    await member.readBarrier(member.deadline());
    const entry = outdated();
    if (entry === undefined || member.machine.conf().voters.join() !== `${member.id}`) return warn(entry);
    const memberUpdate = { ID: member.id, peerURLs: urls.toSorted() };
    const { outcome } = await member.propose({ case: 'memberUpdate', memberUpdate }, member.deadline());
    if (outcome.type === 'error') throw outcome.error;
    logger.info({ from: entry.peerURLs, to: urls }, 'updated the peer URL of this member');
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (member.isRunning) warn(outdated());
  }
}

const WITHOUT_QUORUM =
  '. Run it against the other members, which need a quorum. If most members have moved, keep their data, and make the old URLs reach them until they are updated. Only if that is impossible, start the one with the newest data once with --force-new-cluster, and let the others join it';
