import { sleep } from '../../io/timers.ts';
import type { MemberConfig } from '../../member/config.ts';
import { generationToWire } from '../../member/generation/generation.ts';
import type { Observation } from '../../member/generation/relation.ts';
import { lockDirectories } from '../../member/start/data-directory.ts';
import type { PeerStatus } from '../../proto/gen/peer.ts';
import { readIdentity } from './directory.ts';
import {
  type Displacement,
  describeDisplaced,
  dropDisplacement,
  findPrevailing,
  keepDisplacement,
} from './displacement.ts';
import { DECLARED_LIMITS } from './limits.ts';
import { listenWhileWaiting } from './listener.ts';
import { asDeclared, including, survey } from './peers.ts';
import type { PreparationOptions } from './preparation.ts';

interface DisplacedOptions extends Pick<PreparationOptions, 'io' | 'signal' | 'logger' | 'onWaiting'> {
  /** Returns the configuration with the current declaration. */
  readonly current: () => MemberConfig;
}

/** Keeps a member down until the other cluster no longer prevails, or the signal aborts. Errors: DiskError, NetworkError. */
export async function waitWhileDisplaced(found: Displacement, options: DisplacedOptions): Promise<void> {
  const { io, signal, logger, onWaiting, current } = options;
  const config = current();
  const { own } = found;
  const lock = await lockDirectories(io.disk, config);
  let closeListener: (() => Promise<void>) | undefined;
  try {
    // A record of another member ID is outdated: release 0.6.0 does not delete it when it joins under a new ID.
    const identity = await readIdentity(io.disk, config).catch(() => undefined);
    if (identity !== undefined && identity.memberId !== own.status.memberId)
      return await dropDisplacement(io.disk, config.dataDir);
    closeListener = await listenWhileWaiting(config, io, () => displacedStatusOf(own, io.clock.wallMs()));
    for (let { foreign } = found; !signal.aborted; await sleep(io.clock, DECLARED_LIMITS.surveyMs, signal)) {
      const { initialCluster } = current();
      const listed = [...foreign.status.members, ...own.status.members].map(asDeclared);
      const others = including(initialCluster, listed).filter(
        ({ peerUrls }) => !peerUrls.some((url) => config.advertisePeerUrls.includes(url)),
      );
      const peers = await survey(io, others);
      const prevailing = findPrevailing({ own, foreign }, peers);
      if (prevailing === undefined) {
        logger.warn({}, 'the other cluster has gone or given way; starting with the data of this member');
        return await dropDisplacement(io.disk, config.dataDir);
      }
      if (urlsOf(prevailing) !== urlsOf(foreign))
        await keepDisplacement(io.disk, config.dataDir, { own, foreign: prevailing });
      foreign = prevailing;
      onWaiting(
        describeDisplaced(
          { own, foreign },
          peers,
          initialCluster.map(({ name }) => name),
        ),
      );
    }
  } finally {
    await closeListener?.();
    await lock.release();
  }
}

const displacedStatusOf = ({ status, generation }: Observation, wallMs: number): PeerStatus => ({
  ...status,
  memberId: 0n,
  displacedId: status.memberId,
  leader: 0n,
  quorum: undefined,
  generation: generationToWire(generation, wallMs),
});

const urlsOf = ({ status }: Observation): string => status.members.flatMap(({ peerURLs }) => peerURLs).join();
