import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { SourceHealth } from '../../backup/source-health.ts';
import { printable } from '../../base/printable.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import type { Logger } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { RecordedCluster } from '../recording/cluster.ts';
import { checkOmissions, recordSession } from '../recording/session.ts';
import type { FollowClusterSettings, Follower } from './follower.ts';

/** Returns the follower of a Kubernetes cluster, after it has read from that. Errors: ExitError, UsageError. */
export async function clusterFollower(settings: FollowClusterSettings, logger: Logger): Promise<Follower> {
  const cluster = new RecordedCluster(settings.context);
  try {
    await cluster.probe();
    await checkOmissions(cluster, settings.omissions);
  } catch (error) {
    cluster.close();
    if (!(error instanceof StatusError)) throw error;
    const advice = error.status === 403 ? '; recording needs list and watch on all resources' : '';
    throw new ExitError(
      EXIT.failure,
      printable(`cannot read the cluster at ${cluster.url}: ${error.message}${advice}`),
    );
  }
  const health = new SourceHealth('the cluster', { clock: nodeClock, logger });
  let isOutOfStep = false;
  return {
    health,
    async copyOnce({ parts, signal }) {
      const onStart = (started: object): void => void Object.assign(parts, started);
      const end = await recordSession({ ...settings, cluster, isOutOfStep, health, logger, signal, onStart }).finally(
        () => onStart({ archiver: undefined, recorder: undefined }),
      );
      // A cluster that never agrees with its own lists must not be listed without a pause.
      if (end === 'out-of-step') await sleep(nodeClock, MIRROR_LIMITS.retryMs, signal);
      if (end !== 'stale-copy') isOutOfStep = end === 'out-of-step';
    },
    isOutage: (error) => error instanceof StatusError,
    close: async () => cluster.close(),
  };
}
