import type { Clock } from '../../io/interfaces.ts';
import type { Secret } from '../api/core/secret.ts';

/** The day (YYYY-MM-DD, UTC) on which the token of a Secret was last used. */
export const LAST_USED = 'kubernetes.io/legacy-token-last-used';
/** Set by the cleaner of kube-controller-manager on Secrets whose token has not been used for a long time. */
export const INVALID_SINCE = 'kubernetes.io/legacy-token-invalid-since';

export interface LabelWriter {
  /** Sets a label of the Secret, if it is still there. */
  setLabel(secret: Secret, name: string, value: string): Promise<void>;
}

/**
 * Records on a Secret the date on which its token was last used, at most once a day. Administrators and the cleaner use
 * it to find tokens that can be deleted. Requests do not wait for it. Source: pkg/serviceaccount/legacy.go,
 * patchSecretWithLastUsedDate.
 */
export function legacyTokenUse(
  { setLabel }: LabelWriter,
  clock: Clock,
  onError: (what: string, error: unknown) => void,
): (secret: Secret) => void {
  const writing = new Set<string>();
  return (secret) => {
    const { name = '', namespace = '', uid = '', labels } = secret.metadata;
    const [today, tomorrow] = [0, DAY_MS].map((laterMs) => dayOf(clock.wallMs() + laterMs)) as [string, string];
    // The clock of another API server may be past midnight already.
    if (writing.has(uid) || [today, tomorrow].includes(labels?.[LAST_USED] ?? '')) return;
    writing.add(uid);
    void setLabel(secret, LAST_USED, today)
      .catch((error: unknown) =>
        onError(`the use of the token in the Secret ${namespace}/${name} was not noted`, error),
      )
      .finally(() => writing.delete(uid));
  };
}

const DAY_MS = 86_400_000;
const dayOf = (atMs: number): string => new Date(atMs).toISOString().slice(0, 10);
