/** One result of the check before a change of the release. Only a `blocker` prevents the change. */
export interface Finding {
  readonly severity: 'blocker' | 'warning' | 'note';
  /** Stable for scripts, which the texts are not. */
  readonly type: 'cluster' | 'master' | 'setting' | 'kubelet' | 'object' | 'caller';
  readonly subject: string;
  readonly message: string;
}

export const blocker = (type: Finding['type'], subject: string, message: string): Finding => ({
  severity: 'blocker',
  type,
  subject,
  message,
});

export const blockersOf = (findings: readonly Finding[]): readonly Finding[] =>
  findings.filter(({ severity }) => severity === 'blocker');
