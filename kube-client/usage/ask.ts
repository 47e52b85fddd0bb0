import { USAGE_PATH, type UsageReport } from '../../base/usage-report.ts';
import type { KubeClient } from '../client.ts';

/** The reason why an API server's report is missing. */
export interface UsageGap {
  readonly state: 'unreachable' | 'unsupported' | 'unauthorized' | 'forbidden' | 'failed';
  readonly problem: string;
}

const UNSUPPORTED: UsageGap = {
  state: 'unsupported',
  problem: 'a kube-apiserver reports no usage',
};
const GAPS: Readonly<Record<number, UsageGap>> = {
  200: UNSUPPORTED,
  401: { state: 'unauthorized', problem: 'the credentials are missing or not accepted' },
  403: { state: 'forbidden', problem: `permission to get ${USAGE_PATH} is required, which administrators have` },
  404: UNSUPPORTED,
};

/** Asks the API server at `url` who uses it. Errors: StatusError 401 if an exec plugin fails. */
export async function askUsage(
  api: Pick<KubeClient, 'sendTo'>,
  { url, timeoutMs }: { readonly url: string; readonly timeoutMs: number },
): Promise<UsageReport | UsageGap> {
  const answer = await api.sendTo({ url: url + USAGE_PATH, timeoutMs });
  if (!('status' in answer)) return { state: 'unreachable', problem: answer.message };
  const { status, body } = answer;
  if (status === 200 && Array.isArray((body as Partial<UsageReport> | null)?.users)) return body as UsageReport;
  return GAPS[status] ?? { state: 'failed', problem: `${USAGE_PATH} returned ${status}` };
}

export const isReport = (answer: UsageReport | UsageGap): answer is UsageReport => 'users' in answer;
