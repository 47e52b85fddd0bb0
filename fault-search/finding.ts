const DIFFERENCES = [
  'missing',
  'duplicated',
  'leaked',
  'different',
  'deleted',
  'kept',
  'diverged',
  'regenerated',
] as const;
export const FINDING_KINDS = [
  ...DIFFERENCES,
  'repeated',
  'varies',
  'exited',
  'never-settles',
  'two-leaders',
  'check-failed',
  'workload-failed',
] as const;

/** One problem that a run showed. */
export interface Finding {
  readonly kind: (typeof FINDING_KINDS)[number];
  /** What the finding is about, in a form that is equal in every run that shows the same problem. */
  readonly subject: string;
  /** One line for the user. */
  readonly text: string;
  /** Set if it shows no harm by itself. */
  readonly isWarning?: true;
  /** The paths that differ. */
  readonly fields?: readonly string[];
  /** The compared objects as YAML, without the values of Secrets. */
  readonly objects?: { readonly expected: string; readonly actual: string };
  /** The last lines that a failed command or program printed. */
  readonly output?: readonly string[];
}

export const warningIf = (isWarning: boolean, finding: Finding): Finding =>
  isWarning ? { ...finding, isWarning } : finding;

/** Reports whether a finding comes from a comparison with the baseline. */
export const isDifference = ({ kind }: Finding): boolean => DIFFERENCES.some((one) => one === kind);

/** Reports whether a finding is about the past, so that no wait can repair it. */
export const isPermanent = ({ kind }: Finding): boolean =>
  kind === 'deleted' || kind === 'repeated' || kind === 'two-leaders';

/** Returns the name of a finding, as `--accept` takes it. That of a difference includes its fields. */
export const nameOf = ({ kind, subject, text }: Finding): string =>
  `${kind}: ${kind === 'different' || kind === 'varies' ? text : subject}`;

/** Reports whether two runs have a finding in common. */
export function overlap(a: readonly Finding[], b: readonly Finding[]): boolean {
  return a.some((one) => b.some(({ kind, subject }) => kind === one.kind && subject === one.subject));
}

/** The test cannot give a verdict: for example, the workload fails without any fault. */
export class CannotTest extends Error {
  override readonly name = 'CannotTest';
  /** The last lines that the failed command or program printed. */
  readonly output: readonly string[];

  constructor(message: string, output: readonly string[] = []) {
    super(message);
    this.output = output;
  }
}
