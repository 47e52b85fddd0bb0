import { cluster, settingsSection } from '../setting.ts';
import { APISERVER_MODES } from './modes.ts';

/** The settings of the audit log. */
export const AUDIT_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Audit' },
  {
    'audit-policy-file': cluster('audit', {
      type: 'file',
      help: 'audit policy file (audit.k8s.io/v1 Policy); without it, no requests are recorded',
    }),
    'audit-log-path': cluster('audit', {
      type: 'output',
      help: 'audit log file, one event per line; - means standard output',
      keywords: ['-'],
      mayDiffer: true,
    }),
    'audit-log-maxsize': cluster('audit', {
      type: 'integer',
      value: 'MB',
      help: 'size at which the audit log is rotated; 0 disables rotation',
      default: '100',
      mayDiffer: true,
    }),
    'audit-log-maxbackup': cluster('audit', {
      type: 'integer',
      help: 'number of rotated files to keep; 0 keeps all',
      default: '100',
      mayDiffer: true,
    }),
    'audit-log-maxage': cluster('audit', {
      type: 'integer',
      value: 'DAYS',
      help: 'how long to keep rotated files; 0 means no limit',
      default: '366',
      mayDiffer: true,
    }),
    'audit-log-compress': cluster('audit', {
      type: 'switch',
      help: 'compress rotated files with gzip',
      mayDiffer: true,
    }),
    'audit-log-format': cluster('audit', {
      type: 'text',
      value: 'FORMAT',
      help: 'audit log format: json or legacy',
      default: 'json',
    }),
    'audit-webhook-config-file': cluster('audit', {
      type: 'file',
      help: 'kubeconfig of a webhook that receives audit events',
      secret: true,
    }),
    'audit-webhook-initial-backoff': cluster('audit', {
      type: 'duration',
      help: 'delay before the first retry of a failed webhook request',
      default: '10s',
    }),
    'audit-webhook-batch-initial-backoff': cluster('audit', {
      type: 'duration',
      renamed: 'audit-webhook-initial-backoff',
    }),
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
    mode: cluster('audit', {
      type: 'text',
      value: 'MODE',
      help: 'blocking: requests wait until their event is recorded; blocking-strict: they also fail if it cannot be; batch: requests never wait',
      default: defaults.mode,
    }),
    'batch-buffer-size': cluster('audit', {
      type: 'integer',
      help: 'number of events to buffer in batch mode; further events are dropped',
      default: '10000',
    }),
    'batch-max-size': cluster('audit', {
      type: 'integer',
      help: 'maximum number of events in a batch',
      default: defaults.size,
    }),
    'batch-max-wait': cluster('audit', {
      type: 'duration',
      help: 'maximum delay before an incomplete batch is sent',
      default: defaults.wait,
    }),
    'batch-throttle-enable': cluster('audit', {
      type: 'switch',
      help: 'limit the rate of batches',
      default: defaults.isThrottled,
    }),
    'batch-throttle-qps': cluster('audit', {
      type: 'integer',
      help: 'maximum average number of batches per second',
      default: defaults.perSecond,
    }),
    'batch-throttle-burst': cluster('audit', {
      type: 'integer',
      help: 'maximum burst of batches',
      default: defaults.burst,
    }),
    'truncate-enabled': cluster('audit', {
      type: 'switch',
      help: 'omit the bodies of oversized events, and split oversized batches',
    }),
    'truncate-max-event-size': cluster('audit', {
      type: 'integer',
      value: 'BYTES',
      help: 'maximum size of an event',
      default: '102400',
    }),
    'truncate-max-batch-size': cluster('audit', {
      type: 'integer',
      value: 'BYTES',
      help: 'maximum size of a batch',
      default: '10485760',
    }),
    version: cluster('audit', { type: 'text', value: 'VERSION', only: ['audit.k8s.io/v1'] }),
  } as const;
  type Prefixed = { [Name in keyof typeof rows as `audit-${Sink}-${Name}`]: (typeof rows)[Name] };
  return Object.fromEntries(Object.entries(rows).map(([name, row]) => [`audit-${sink}-${name}`, row])) as Prefixed;
}
