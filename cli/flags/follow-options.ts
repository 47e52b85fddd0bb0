import { withConfiguredArchive } from '../../config/archive-sources.ts';
import { requiredArchive } from '../../config/backup-command-options.ts';
import { BACKUP_FOLLOW_FLAGS, RECORDING_FLAGS } from '../../config/backup-flags.ts';
import { checkedRetention, forWriting } from '../../config/backup-options.ts';
import type { Given } from '../../config/flag.ts';
import { givenOf } from '../../config/flag.ts';
import { SAVE_FLAGS } from '../../config/snapshot-flags.ts';
import { invalidValue, UsageError } from '../../config/usage-error.ts';
import { type Flags, parseFlags } from '../../config/values.ts';
import type { FollowClusterSettings, FollowStoreSettings } from '../../history/follow/follower.ts';
import { loadPodContext } from '../../kube-client/in-cluster.ts';
import { type KubeContext, KubeconfigError } from '../../kube-client/kubeconfig.ts';
import { readKubeconfig } from './kubeconfig.ts';
import { statusSettings } from './status-options.ts';

export type FollowSettings = FollowStoreSettings | FollowClusterSettings;

type FollowFlags = Flags<typeof BACKUP_FOLLOW_FLAGS>;

/** Errors: UsageError. */
export function followSettings(given: Given): FollowSettings {
  const flags = parseFlags(BACKUP_FOLLOW_FLAGS, withConfiguredArchive(given, BACKUP_FOLLOW_FLAGS));
  const isCluster = flags.has('kubeconfig') || flags.has('context') || flags.get('in-cluster');
  const source = isCluster ? clusterOf(flags, given) : storeOf(flags, given);
  const metricsUrls = flags.get('listen-metrics-urls');
  const secure = metricsUrls.find((url) => !url.startsWith('http://'));
  if (secure !== undefined) throw invalidValue('listen-metrics-urls', secure, 'only http is supported');
  const dataDir = flags.get('data-dir');
  const afterTimeline = flags.get('after-timeline');
  const archive = { ...forWriting(requiredArchive(flags), flags), retention: checkedRetention(flags) };
  return { archive, ...source, dataDir, metricsUrls, afterTimeline };
}

function storeOf(flags: FollowFlags, given: Given): Pick<FollowStoreSettings, 'connection'> {
  const [idle] = givenOf(RECORDING_FLAGS, given).keys();
  if (idle !== undefined) throw new UsageError(`--${idle} needs --kubeconfig`);
  if (!flags.has('endpoints') && !process.env['ETCDCTL_ENDPOINTS'])
    throw new UsageError('--kubeconfig or --endpoints is required: the Kubernetes cluster or the etcd to back up');
  return { connection: statusSettings(givenOf(SAVE_FLAGS, given), process.env).connection };
}

function clusterOf(flags: FollowFlags, given: Given): Pick<FollowClusterSettings, 'context' | 'omissions'> {
  const [idle] = givenOf(SAVE_FLAGS, given).keys();
  if (idle !== undefined) throw new UsageError(`--${idle} is for an etcd, and does not apply to a kubeconfig`);
  // An unset variable in a script must not select whatever cluster kubectl uses.
  const empty = (['kubeconfig', 'context'] as const).find((name) => given.get(name) === '');
  if (empty !== undefined) throw new UsageError(`--${empty} must not be empty`);
  const namesIn = (texts: readonly string[]): readonly string[] =>
    [...new Set(texts.map((text) => text.trim().toLowerCase()))].filter((text) => text !== '').sort();
  const namespaces = namesIn(flags.get('omit-namespaces'));
  const invalid = namespaces.find((name) => !/^[a-z\d-]+$/.test(name));
  if (invalid !== undefined) throw invalidValue('omit-namespaces', invalid, 'expected the name of a namespace');
  return {
    context: flags.get('in-cluster')
      ? podContextOf(flags)
      : readKubeconfig({ kubeconfig: flags.get('kubeconfig'), context: flags.get('context') }),
    omissions: {
      namespaces,
      resources: namesIn(flags.get('omit-resources')),
      secretValues: flags.get('omit-secret-values'),
    },
  };
}

function podContextOf(flags: FollowFlags): KubeContext {
  const other = (['kubeconfig', 'context'] as const).find((name) => flags.has(name));
  if (other !== undefined) throw new UsageError(`--${other} cannot be combined with --in-cluster`);
  try {
    return loadPodContext();
  } catch (error) {
    throw error instanceof KubeconfigError ? new UsageError(`--in-cluster: ${error.message}`, { cause: error }) : error;
  }
}
