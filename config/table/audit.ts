import { settingsSection } from '../setting.ts';
import { APISERVER_MODES } from './modes.ts';

/** The settings of the audit log. */
export const AUDIT_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Audit' },
  {
    'audit-policy-file': {
      type: 'file',
      help: 'audit policy file (audit.k8s.io/v1 Policy); without it, no requests are recorded',
      scope: 'audit',
    },
    'audit-log-path': {
      type: 'output',
      help: 'audit log file, one event per line; - means standard output',
      keywords: ['-'],
      scope: 'audit',
      mayDiffer: true,
    },
    'audit-log-maxsize': {
      type: 'integer',
      value: 'MB',
      help: 'size at which the audit log is rotated; 0 disables rotation',
      default: '100',
      scope: 'audit',
      mayDiffer: true,
    },
    'audit-log-maxbackup': {
      type: 'integer',
      help: 'number of rotated files to keep; 0 keeps all',
      default: '100',
      scope: 'audit',
      mayDiffer: true,
    },
    'audit-log-maxage': {
      type: 'integer',
      value: 'DAYS',
      help: 'how long to keep rotated files; 0 means no limit',
      default: '366',
      scope: 'audit',
      mayDiffer: true,
    },
    'audit-log-compress': { type: 'switch', help: 'compress rotated files with gzip', scope: 'audit', mayDiffer: true },
    'audit-log-format': {
      type: 'text',
      value: 'FORMAT',
      help: 'audit log format: json or legacy',
      default: 'json',
      scope: 'audit',
    },
    'audit-webhook-config-file': {
      type: 'file',
      help: 'kubeconfig of a webhook that receives audit events',
      secret: true,
      scope: 'audit',
    },
    'audit-webhook-initial-backoff': {
      type: 'duration',
      help: 'delay before the first retry of a failed webhook request',
      default: '10s',
      scope: 'audit',
    },
    'audit-webhook-batch-initial-backoff': {
      type: 'duration',
      renamed: 'audit-webhook-initial-backoff',
      scope: 'audit',
    },
    ...sinkSettings('log', {
      mode: 'blocking',
      size: '1',
      wait: '0s',
      isThrottled: 'false',
      perSecond: '0',
      burst: '0',
    }),
    ...sinkSettings('webhook', {
      mode: 'batch',
      size: '400',
      wait: '30s',
      isThrottled: 'true',
      perSecond: '10',
      burst: '15',
    }),
  },
);

function sinkSettings<Sink extends string>(
  sink: Sink,
  defaults: Readonly<Record<'mode' | 'size' | 'wait' | 'isThrottled' | 'perSecond' | 'burst', string>>,
) {
  const rows = {
    mode: {
      type: 'text',
      value: 'MODE',
      help: 'blocking: requests wait until their event is recorded; blocking-strict: they also fail if it cannot be; batch: requests never wait',
      default: defaults.mode,
      scope: 'audit',
    },
    'batch-buffer-size': {
      type: 'integer',
      help: 'number of events to buffer in batch mode; further events are dropped',
      default: '10000',
      scope: 'audit',
    },
    'batch-max-size': {
      type: 'integer',
      help: 'maximum number of events in a batch',
      default: defaults.size,
      scope: 'audit',
    },
    'batch-max-wait': {
      type: 'duration',
      help: 'maximum delay before an incomplete batch is sent',
      default: defaults.wait,
      scope: 'audit',
    },
    'batch-throttle-enable': {
      type: 'switch',
      help: 'limit the rate of batches',
      default: defaults.isThrottled,
      scope: 'audit',
    },
    'batch-throttle-qps': {
      type: 'integer',
      help: 'maximum average number of batches per second',
      default: defaults.perSecond,
      scope: 'audit',
    },
    'batch-throttle-burst': {
      type: 'integer',
      help: 'maximum burst of batches',
      default: defaults.burst,
      scope: 'audit',
    },
    'truncate-enabled': {
      type: 'switch',
      help: 'omit the bodies of oversized events, and split oversized batches',
      scope: 'audit',
    },
    'truncate-max-event-size': {
      type: 'integer',
      value: 'BYTES',
      help: 'maximum size of an event',
      default: '102400',
      scope: 'audit',
    },
    'truncate-max-batch-size': {
      type: 'integer',
      value: 'BYTES',
      help: 'maximum size of a batch',
      default: '10485760',
      scope: 'audit',
    },
    version: { type: 'text', value: 'VERSION', only: ['audit.k8s.io/v1'], scope: 'audit' },
  } as const;
  type Prefixed = { [Name in keyof typeof rows as `audit-${Sink}-${Name}`]: (typeof rows)[Name] };
  return Object.fromEntries(Object.entries(rows).map(([name, row]) => [`audit-${sink}-${name}`, row])) as Prefixed;
}
