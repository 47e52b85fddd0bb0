import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import { METRIC_PREFIX } from '../../backup/write/status.ts';
import type { ClientTls } from '../../client/channel.ts';
import { readBeginning, receiveResponse } from '../../client/http-response.ts';
import { trustOptions } from '../../client/trust.ts';

/** Continuous backup as one member reports it. */
export interface BackupStatus {
  readonly timeline: number;
  /** The newest revision that can be restored; 0 for none. */
  readonly revision: number;
  readonly lagSeconds: number;
  readonly failing: boolean;
  readonly conflict: boolean;
}

const MAX_METRICS_BYTES = 8 * 1024 * 1024;

/** Reads the state from a member's metrics. Returns undefined if backup is off or the URL serves no metrics. */
export async function backupStatusAt(
  url: string | undefined,
  options: { readonly tls: ClientTls | undefined; readonly timeoutMs: number },
): Promise<BackupStatus | undefined> {
  const text = url === undefined ? '' : await metricsAt(url, options).catch(() => '');
  const value = (name: string): number => Number(new RegExp(`^${METRIC_PREFIX}${name} (\\S+)$`, 'm').exec(text)?.[1]);
  if (Number.isNaN(value('timeline'))) return undefined;
  return {
    timeline: value('timeline'),
    revision: value('revision'),
    lagSeconds: value('lag_seconds'),
    failing: value('failing') === 1,
    conflict: value('conflict') === 1,
  };
}

export function backupStatusText({ timeline, revision, lagSeconds, failing, conflict }: BackupStatus): string {
  const reach =
    revision === 0 ? 'nothing is archived yet' : `archived up to revision ${revision} in timeline ${timeline}`;
  const state = `${reach}, ${lagSeconds.toFixed(1)} s behind`;
  if (conflict) return `Backup: CONFLICT, another cluster uses the same --backup-url; ${state}.`;
  return failing ? `Backup: FAILING, see the leader's log; ${state}.` : `Backup: ${state}.`;
}

function metricsAt(url: string, { tls, timeoutMs }: Parameters<typeof backupStatusAt>[1]): Promise<string> {
  const options = {
    agent: false,
    signal: AbortSignal.timeout(timeoutMs),
    ...(url.startsWith('https:') && trustOptions(tls?.ca)),
    ...(tls?.cert && tls.key && { cert: Buffer.from(tls.cert), key: Buffer.from(tls.key) }),
    rejectUnauthorized: tls?.insecureSkipVerify !== true,
  };
  return receiveResponse((url.startsWith('https:') ? httpsGet : httpGet)(`${url}/metrics`, options))
    .then(({ response }) => readBeginning(response, MAX_METRICS_BYTES))
    .then(String);
}
