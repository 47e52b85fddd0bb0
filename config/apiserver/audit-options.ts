import type { BatchSettings } from '../../apiserver/audit/batches.ts';
import type { LogFileSettings } from '../../apiserver/audit/log-file.ts';
import { type AuditRules, auditRules } from '../../apiserver/audit/rules.ts';
import type { TruncationSettings } from '../../apiserver/audit/truncation.ts';
import type { WebhookTarget } from '../../apiserver/webhooks/kubeconfig-file.ts';
import { readConfig, readWebhook } from '../config-file.ts';
import type { FlagReader } from '../flag.ts';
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
export function auditOptions(flags: FlagReader): { readonly audit?: AuditOptions } {
  const log = flags.text('audit-log-path') === '' ? {} : { log: logOptions(flags) };
  const webhook = flags.text('audit-webhook-config-file') === '' ? {} : { webhook: webhookOptions(flags) };
  const path = flags.text('audit-policy-file');
  if (path === '') return {};
  const faults: string[] = [];
  const rules = readConfig('audit-policy-file', path, (text) => auditRules(text, (fault) => faults.push(fault)));
  return { audit: { rules, faults, ...log, ...webhook } };
}

const MB = 1024 * 1024;
const DAY_MS = 86_400_000;

function logOptions(flags: FlagReader): AuditOptions['log'] & object {
  const format = flags.text('audit-log-format');
  if (format !== 'json' && format !== 'legacy')
    throw new UsageError(`invalid audit log format ${format}, allowed formats are "legacy,json"`);
  return {
    ...sinkOptions(flags, 'log'),
    format,
    file: {
      path: flags.text('audit-log-path'),
      maxBytes: flags.integer('audit-log-maxsize', 0) * MB,
      maxBackups: flags.integer('audit-log-maxbackup', 0),
      maxAgeMs: flags.integer('audit-log-maxage', 0) * DAY_MS,
      isCompressed: flags.bool('audit-log-compress'),
    },
  };
}

function webhookOptions(flags: FlagReader): AuditOptions['webhook'] & object {
  return {
    ...sinkOptions(flags, 'webhook'),
    target: readWebhook(flags, 'audit-webhook-config-file'),
    initialBackoffMs: flags.durationMs(flags.has(OLD_BACKOFF) ? OLD_BACKOFF : 'audit-webhook-initial-backoff'),
  };
}

const OLD_BACKOFF = 'audit-webhook-batch-initial-backoff';
const MODES = ['batch', 'blocking', 'blocking-strict'] as const;

function sinkOptions(flags: FlagReader, sink: 'log' | 'webhook'): SinkOptions {
  const name = (rest: string): string => `audit-${sink}-${rest}`;
  const given = flags.text(name('mode'));
  const mode = MODES.find((known) => known === given);
  if (mode === undefined)
    throw new UsageError(`invalid audit ${sink} mode ${given}, allowed modes are "${MODES.join(',')}"`);
  // Settings that the mode does not use are not checked.
  const least = mode === 'batch' ? 1 : Number.MIN_SAFE_INTEGER;
  const isThrottled = flags.bool(name('batch-throttle-enable'));
  const rate = mode === 'batch' && isThrottled ? 1 : Number.MIN_SAFE_INTEGER;
  const throttle = {
    perSecond: flags.integer(name('batch-throttle-qps'), rate),
    burst: flags.integer(name('batch-throttle-burst'), rate),
  };
  const maxEventBytes = flags.integer(name('truncate-max-event-size'), 1);
  const truncation = { maxEventBytes, maxBatchBytes: flags.integer(name('truncate-max-batch-size'), maxEventBytes) };
  return {
    mode,
    batch: {
      bufferSize: flags.integer(name('batch-buffer-size'), least),
      maxBatchSize: flags.integer(name('batch-max-size'), least),
      maxWaitMs: flags.durationMs(name('batch-max-wait')),
      throttle: isThrottled ? throttle : undefined,
    },
    truncation: flags.bool(name('truncate-enabled')) ? truncation : undefined,
  };
}
