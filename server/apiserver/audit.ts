import type { AuditSettings } from '../../apiserver/audit/audit-log.ts';
import { Batches } from '../../apiserver/audit/batches.ts';
import type { LogFileSettings } from '../../apiserver/audit/log-file.ts';
import { type Lines, logSink } from '../../apiserver/audit/log-sink.ts';
import { type AuditSink, everySink, ignoringLosses, type OnLoss } from '../../apiserver/audit/sink.ts';
import { truncating } from '../../apiserver/audit/truncation.ts';
import { webhookSink } from '../../apiserver/audit/webhook-sink.ts';
import { WebhookServer } from '../../apiserver/webhooks/webhook-server.ts';
import type { AuditOptions, SinkOptions } from '../../config/apiserver/audit-options.ts';
import type { Logger } from '../process/log.ts';
import { openLines } from './audit-lines.ts';

/** Another process that writes the audit log. */
export interface AuditWriter {
  openLines(file: LogFileSettings): Promise<Lines>;
}

/** Opens the file of the audit log. Errors: UsageError when it cannot be written. */
export async function openAudit(
  { rules, faults, log, webhook }: AuditOptions,
  logger: Logger,
  writer?: AuditWriter,
): Promise<AuditSettings> {
  if (faults.length > 0) logger.warn({ faults }, 'the audit policy has parts without effect');
  const lines = log === undefined ? undefined : await (writer?.openLines(log.file) ?? openLines(log.file, logger));
  return {
    rules,
    openSink: (onLoss) => {
      const sinks: AuditSink[] = [];
      if (log !== undefined && lines !== undefined)
        sinks.push(inMode(logSink(lines, { format: log.format, onLoss }), log, onLoss));
      if (webhook !== undefined) {
        const { initialBackoffMs } = webhook;
        const server = new WebhookServer(webhook.target);
        sinks.push(inMode(webhookSink(server, { initialBackoffMs, onLoss }), webhook, onLoss));
      }
      return everySink(sinks);
    },
  };
}

function inMode(sink: AuditSink, { mode, batch, truncation }: SinkOptions, onLoss: OnLoss): AuditSink {
  const fed = mode === 'batch' ? new Batches(sink, batch, onLoss) : mode === 'blocking' ? ignoringLosses(sink) : sink;
  return truncation === undefined ? fed : truncating(fed, truncation, onLoss);
}
