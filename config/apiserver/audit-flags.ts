import type { Flag } from '../flag.ts';

/** The flags of the audit log: kube-apiserver's names and defaults. */
export const AUDIT_FLAGS: readonly Flag[] = [
  {
    name: 'audit-policy-file',
    value: 'FILE',
    help: 'audit policy file (audit.k8s.io/v1 Policy); without it, no requests are recorded',
  },
  { name: 'audit-log-path', value: 'FILE', help: 'audit log file, one event per line; - means standard output' },
  {
    name: 'audit-log-maxsize',
    value: 'MB',
    help: 'size at which the audit log is rotated; 0 disables rotation',
    default: '100',
  },
  { name: 'audit-log-maxbackup', value: 'N', help: 'number of rotated files to keep; 0 keeps all', default: '100' },
  { name: 'audit-log-maxage', value: 'DAYS', help: 'how long to keep rotated files; 0 means no limit', default: '366' },
  { name: 'audit-log-compress', help: 'compress rotated files with gzip', default: 'false' },
  { name: 'audit-log-format', value: 'FORMAT', help: 'audit log format: json or legacy', default: 'json' },
  ...sinkFlags('log', 'blocking', { size: '1', wait: '0s', isThrottled: 'false', perSecond: '0', burst: '0' }),
  {
    name: 'audit-webhook-config-file',
    value: 'FILE',
    help: 'kubeconfig of a webhook that receives audit events',
  },
  {
    name: 'audit-webhook-initial-backoff',
    value: 'DURATION',
    help: 'delay before the first retry of a failed webhook request',
    default: '10s',
  },
  {
    name: 'audit-webhook-batch-initial-backoff',
    value: 'DURATION',
    help: '',
    renamed: 'audit-webhook-initial-backoff',
  },
  ...sinkFlags('webhook', 'batch', { size: '400', wait: '30s', isThrottled: 'true', perSecond: '10', burst: '15' }),
];

interface BatchDefaults {
  readonly size: string;
  readonly wait: string;
  readonly isThrottled: string;
  readonly perSecond: string;
  readonly burst: string;
}

function sinkFlags(sink: 'log' | 'webhook', mode: string, batch: BatchDefaults): readonly Flag[] {
  const flag = (name: string, value: string, help: string, usual: string): Flag => ({
    name: `audit-${sink}-${name}`,
    value,
    help,
    default: usual,
  });
  return [
    flag(
      'mode',
      'MODE',
      'blocking: requests wait until their event is recorded; blocking-strict: they also fail if it cannot be; batch: requests never wait',
      mode,
    ),
    flag('batch-buffer-size', 'N', 'number of events to buffer in batch mode; further events are dropped', '10000'),
    flag('batch-max-size', 'N', 'maximum number of events in a batch', batch.size),
    flag('batch-max-wait', 'DURATION', 'maximum delay before an incomplete batch is sent', batch.wait),
    { name: `audit-${sink}-batch-throttle-enable`, help: 'limit the rate of batches', default: batch.isThrottled },
    flag('batch-throttle-qps', 'N', 'maximum average number of batches per second', batch.perSecond),
    flag('batch-throttle-burst', 'N', 'maximum burst of batches', batch.burst),
    {
      name: `audit-${sink}-truncate-enabled`,
      help: 'omit the bodies of oversized events, and split oversized batches',
      default: 'false',
    },
    flag('truncate-max-event-size', 'BYTES', 'maximum size of an event', '102400'),
    flag('truncate-max-batch-size', 'BYTES', 'maximum size of a batch', '10485760'),
    { name: `audit-${sink}-version`, value: 'VERSION', help: '', only: ['audit.k8s.io/v1'] },
  ];
}
