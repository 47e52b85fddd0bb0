import type { BatchSettings } from '../../apiserver/audit/batches.ts';
import type { LogFileSettings } from '../../apiserver/audit/log-file.ts';
import { type AuditRules, auditRules } from '../../apiserver/audit/rules.ts';
import type { TruncationSettings } from '../../apiserver/audit/truncation.ts';
import type { WebhookTarget } from '../../apiserver/webhooks/kubeconfig-file.ts';
import { readConfig, readWebhook } from '../config-file.ts';
import type { Settings } from '../settings.ts';
import { UsageError } from '../usage-error.ts';

/** How events are delivered to a sink. */
export interface SinkOptions {
  readonly mode: 'batch' | 'blocking' | 'blocking-strict';
  readonly batch: BatchSettings;
  /** Undefined if events are not truncated. */
  readonly truncation: TruncationSettings | undefined;
}

export interface AuditOptions {
  readonly rules: AuditRules;
  /** Errors in the policy, whose rules have no effect. */
  readonly faults: readonly string[];
  readonly log?: SinkOptions & { readonly file: LogFileSettings; readonly format: 'json' | 'legacy' };
  readonly webhook?: SinkOptions & { readonly target: WebhookTarget; readonly initialBackoffMs: number };
}

/**
 * Reads and validates the audit flags and their files. `audit` is absent if auditing is disabled. Errors: UsageError.
 * Source: apiserver server/options/audit.go.
 */
export function auditOptions(settings: Settings): { readonly audit?: AuditOptions } {
  const log = settings.get('audit-log-path') === '' ? {} : { log: logOptions(settings) };
  const webhook = settings.get('audit-webhook-config-file') === '' ? {} : { webhook: webhookOptions(settings) };
  const path = settings.get('audit-policy-file');
  if (path === '') return {};
  const faults: string[] = [];
  const rules = readConfig('audit-policy-file', path, (text) => auditRules(text, (fault) => faults.push(fault)));
  return { audit: { rules, faults, ...log, ...webhook } };
}

const MB = 1024 * 1024;
const DAY_MS = 86_400_000;

function logOptions(settings: Settings): AuditOptions['log'] & object {
  const format = settings.get('audit-log-format');
  if (format !== 'json' && format !== 'legacy')
    throw new UsageError(`invalid audit log format ${format}, allowed formats are "legacy,json"`);
  return {
    ...sinkOptions(settings, 'log'),
    format,
    file: {
      path: settings.get('audit-log-path'),
      maxBytes: settings.within('audit-log-maxsize', { min: 0 }) * MB,
      maxBackups: settings.within('audit-log-maxbackup', { min: 0 }),
      maxAgeMs: settings.within('audit-log-maxage', { min: 0 }) * DAY_MS,
      isCompressed: settings.get('audit-log-compress'),
    },
  };
}

function webhookOptions(settings: Settings): AuditOptions['webhook'] & object {
  return {
    ...sinkOptions(settings, 'webhook'),
    target: readWebhook(settings, 'audit-webhook-config-file'),
    initialBackoffMs: settings.get('audit-webhook-initial-backoff'),
  };
}

const MODES = ['batch', 'blocking', 'blocking-strict'] as const;

function sinkOptions(settings: Settings, sink: 'log' | 'webhook'): SinkOptions {
  const name = <Rest extends string>(rest: Rest) => `audit-${sink}-${rest}` as const;
  const given = settings.get(name('mode'));
  const mode = MODES.find((known) => known === given);
  if (mode === undefined)
    throw new UsageError(`invalid audit ${sink} mode ${given}, allowed modes are "${MODES.join(',')}"`);
  // Settings that the mode does not use are not checked.
  const least = mode === 'batch' ? 1 : Number.MIN_SAFE_INTEGER;
  const isThrottled = settings.get(name('batch-throttle-enable'));
  const rate = mode === 'batch' && isThrottled ? 1 : Number.MIN_SAFE_INTEGER;
  const throttle = {
    perSecond: settings.within(name('batch-throttle-qps'), { min: rate }),
    burst: settings.within(name('batch-throttle-burst'), { min: rate }),
  };
  const maxEventBytes = settings.within(name('truncate-max-event-size'), { min: 1 });
  const truncation = {
    maxEventBytes,
    maxBatchBytes: settings.within(name('truncate-max-batch-size'), { min: maxEventBytes }),
  };
  return {
    mode,
    batch: {
      bufferSize: settings.within(name('batch-buffer-size'), { min: least }),
      maxBatchSize: settings.within(name('batch-max-size'), { min: least }),
      maxWaitMs: settings.get(name('batch-max-wait')),
      throttle: isThrottled ? throttle : undefined,
    },
    truncation: settings.get(name('truncate-enabled')) ? truncation : undefined,
  };
}
