import type { OperatorAction } from '../../../config/error-class.ts';

/** Every kind of problem, with its alert in docs/operating/prometheus-rules.yml and its usual remedy. */
export const PROBLEMS = {
  'member-down': {
    alert: 'EtcdMemberDown',
    actions: ['start'],
    remedy: 'start it, read its log (a full disk, a wrong date), or open its client port',
  },
  'member-frozen': {
    alert: 'EtcdMemberDown',
    actions: ['restart'],
    remedy: "check its machine's memory, CPU and disk, and restart it",
  },
  'no-quorum': {
    alert: 'EtcdNoLeader',
    actions: ['start', 'recover'],
    remedy:
      'this machine may be cut off, so on another one, run keelson status; then start and connect a majority of the members, unless the cluster has been restored or recovered elsewhere; if most masters are lost for good, stop this one and run keelson cluster recover',
  },
  'two-generations': {
    alert: 'KeelsonTwoGenerations',
    actions: ['stop-other-generation'],
    remedy:
      'decide which one is the real cluster, stop all masters of the other, and move their data away; if you abandon a later generation that served clients, also resume the remaining masters (docs/backup/generations.md)',
  },
  'member-leaderless': { alert: 'EtcdNoLeader', remedy: 'check the peer port in both directions, and read its log' },
  'peer-disconnected': {
    alert: 'KeelsonPeerDisconnected',
    remedy: 'open the peer port between them, in both directions',
  },
  'member-lagging': {
    alert: 'KeelsonMemberLagging',
    actions: ['restart'],
    remedy: 'check its disk, network and log; restart it if it does not catch up',
  },
  'member-open': {
    alert: 'KeelsonMemberOpen',
    remedy:
      'give its clients a password, and start its container with ETCD_ROOT_PASSWORD_FILE=FILE; to keep it open, start it with ALLOW_NONE_AUTHENTICATION=yes',
  },
  'slow-disk': { alert: 'EtcdSlowDisk', remedy: 'stop other users of the disk, or use a faster one' },
  learner: {
    alert: 'KeelsonLearnerLeft',
    actions: ['start'],
    remedy: 'finish its join',
  },
  'no-space': {
    alert: 'KeelsonNoSpace',
    remedy:
      'free disk space or memory, delete data, or raise --quota-backend-bytes; on etcd, then run etcdctl alarm disarm',
  },
  corrupt: {
    alert: 'KeelsonMemberFenced',
    remedy: 'it copies the data of another member by itself; if this lasts, follow rebuildDelayed in its log',
  },
  quota: { alert: 'EtcdQuotaLow', remedy: 'delete data, or raise --quota-backend-bytes' },
  'clock-skew': { alert: 'KeelsonClockSkew', remedy: 'synchronize the clocks' },
  'mixed-versions': { alert: 'KeelsonMixedVersions', remedy: 'finish the upgrade, one member at a time' },
  'backup-failing': {
    alert: 'KeelsonBackupFailing',
    remedy: 'read its log, and check --backup-url and the credentials',
  },
  'backup-stale': { alert: 'KeelsonBackupBehind', remedy: "read the leader's log, and check the speed of the archive" },
  'backup-broken': {
    alert: 'KeelsonBackupBroken',
    remedy: "wait for the new base; the leader's log names the object, so check what removes or changes such objects",
  },
  'backup-unproven': {
    alert: 'KeelsonBackupUnproven',
    actions: ['back-up'],
    remedy: 'wait for the first proof; after a failure, fix its cause and run keelson backup now',
  },
  'backup-unshared': {
    alert: 'KeelsonBackupUnshared',
    remedy:
      'give all members the same --backup-url; for a directory, mount the same file system there on each, including the leader (docs/backup/continuous.md)',
  },
  'backup-missing': { alert: 'KeelsonBackupMissing', remedy: 'give every member a --backup-url' },
  'backup-unencrypted': {
    alert: 'KeelsonBackupUnencrypted',
    remedy:
      'create a key with "(umask 077; openssl rand -base64 32 > backup.key)", and restart each member with --backup-key-file=backup.key and a new --backup-url; to keep the archive unencrypted, restart each with --backup-encryption=false',
  },
  'backup-ended': {
    alert: 'KeelsonBackupEnded',
    remedy:
      'to turn it on again, run keelson config set backup-url=URL backup-key-file=FILE; to continue without one, run keelson config unset backup-url',
  },
  'apiserver-down': {
    alert: 'ApiServerDown',
    remedy: 'check that it runs and that its port is open, and read its log',
  },
  'apiserver-not-ready': {
    alert: 'ApiServerNotReady',
    remedy: 'fix any problem of the store first, then read its log',
  },
  'memory-shortage': {
    alert: 'KeelsonShortage',
    remedy:
      'run keelson top --sort memory, run keelson top --sort stored, set a quota for the top consumer, and delete its objects or stop its client; if nobody stands out, add memory (docs/operating/console.md#who-is-loading-the-control-plane)',
  },
  'store-shortage': {
    alert: 'KeelsonShortage',
    remedy:
      'run keelson top --sort stored, set a quota for the top consumer, and delete its objects; if nobody stands out, raise --quota-backend-bytes or add memory (docs/operating/console.md#who-is-loading-the-control-plane)',
  },
  'part-restarting': {
    alert: 'KeelsonPartRestarting',
    remedy: "read the cause in the master's log, and check its memory",
  },
  'no-controllers': { alert: 'KeelsonNoControllers', remedy: 'get an API server ready, and read its log' },
  'controllers-paused': {
    alert: 'KeelsonControllersPaused',
    actions: ['resume-controllers'],
    remedy: "when you have acted on the restore's plan, run keelson controllers resume",
  },
  'controllers-failing': { alert: 'KeelsonControllersFailing', remedy: 'read its log, and check its memory' },
  'skipped-object': { alert: 'KeelsonSkippedObjects', remedy: 'change or delete the object' },
  'no-route-to-pods': {
    alert: 'KeelsonNoRouteToPods',
    remedy: 'join that master as a node, or check its routes and firewalls (docs/operating/nodes.md)',
  },
  // The masters have no metrics of these two. kube-state-metrics has.
  'nodes-down': {
    alert: undefined,
    remedy: 'start those machines, and read journalctl -u kubelet on them; for the likely cause, run keelson check',
  },
  'addon-failing': { alert: undefined, remedy: 'run keelson check' },
  // Nor of these, which describe the configuration.
  'kubelets-unverified': { alert: undefined, remedy: 'follow docs/security/certificates.md#verifying-kubelets' },
  'kubelet-certificate': {
    alert: undefined,
    remedy:
      'on each of those machines, run sudo keelson setup update --install=false; for a request that stays pending, see kubectl describe csr',
  },
  'policies-unenforced': { alert: undefined, remedy: 'add kube-router to the setting addons' },
  'node-unsafe': { alert: undefined, remedy: 'on each of those machines, run sudo keelson setup update' },
  'token-unlimited': {
    alert: undefined,
    remedy: 'delete it, or start a master that has it with --token-never-expires',
  },
  'webhook-blocking': { alert: 'ApiServerErrors', remedy: 'start or repair its server' },
  'api-unavailable': { alert: 'ApiServerErrors', remedy: 'start its Pods' },
  'kms-unavailable': {
    alert: 'KeelsonKmsUnavailable',
    actions: ['repair-kms'],
    remedy: 'the stored objects are intact: start the KMS plugin, and check its access to the KMS',
  },
  'kms-differs': {
    alert: 'KeelsonKmsRejectsKey',
    actions: ['repair-kms'],
    remedy: 'the stored objects are intact: give the KMS plugin of every master access to the same keys',
  },
  'key-missing': {
    alert: 'KeelsonKeyMissing',
    remedy: 'put that key back into the KMS or the file of --encryption-provider-config',
  },
  'unreadable-objects': {
    alert: 'ApiServerUnreadableObjects',
    remedy: 'run keelson check-store, which lists them with their causes and remedies',
  },
  certificate: {
    alert: 'KeelsonCertificateExpiring',
    actions: ['rotate-certificates', 'rotate-cas'],
    remedy:
      'on that master, run keelson certs rotate; then run keelson certs list, and if a CA expires, run keelson certs rotate --ca',
  },
  'ca-rotation': {
    alert: 'KeelsonRotationUnfinished',
    actions: ['finish-rotation'],
    remedy: 'when all clients have new credentials, run keelson certs rotate --ca --finish',
  },
  settings: { alert: 'KeelsonSettingsDiffer', remedy: 'run keelson config diff' },
  'reconciler-failing': {
    alert: 'KeelsonReconcilerFailing',
    remedy: 'fix that cause, which its log has too; the master keeps trying',
  },
  'check-failed': { alert: 'KeelsonMetricsMissing', remedy: 'check the credentials, or raise --timeout' },
} as const satisfies Record<string, Remedy & { readonly alert: string | undefined }>;

export type ProblemKind = keyof typeof PROBLEMS;

/** One finding. `kind` is stable for scripts; the texts are not. */
export interface Problem extends Remedy {
  readonly kind: ProblemKind;
  readonly problem: string;
  /** The member that the actions concern. */
  readonly master?: string | undefined;
}

export interface Remedy {
  readonly remedy: string;
  /** Those of its steps that are Keelson's procedures. A later one is for when the earlier do not help. */
  readonly actions?: readonly OperatorAction[] | undefined;
}

/** Returns a problem with the usual remedy of its kind, or with the given one. */
export function problemOf(kind: ProblemKind, problem: string, given: Remedy | string = PROBLEMS[kind]): Problem {
  const { remedy, actions }: Remedy = typeof given === 'string' ? { remedy: given } : given;
  return { kind, problem, remedy, ...(actions && { actions }) };
}
