import { type FieldError, fieldInvalid } from '../../errors.ts';
import type { Level, Standard } from './standards.ts';

/** The security standards that a namespace sets for its Pods. */
export interface Policy {
  /** Pods that violate it are rejected. */
  readonly enforce: Standard;
  /** Pods that violate it are recorded in the audit log. */
  readonly audit: Standard;
  /** A user who creates Pods that violate it gets a warning. */
  readonly warn: Standard;
}

/** The prefix of the labels that name the standards, and of the audit annotations. */
export const PREFIX = 'pod-security.kubernetes.io/';
const LEVELS: readonly Level[] = ['privileged', 'baseline', 'restricted'];

/** Returns how strict a level is. */
export const strictnessOf = (level: Level): number => LEVELS.indexOf(level);

const FREE: Standard = { level: 'privileged', version: 'latest' };
/** The default for namespaces without labels, unless a configuration sets another one. */
const NO_POLICY: Policy = { enforce: FREE, audit: FREE, warn: FREE };

interface ReadPolicy {
  readonly policy: Policy;
  readonly errors: readonly FieldError[];
}

/** Returns the policy of namespaces without labels, from the `defaults` of a PodSecurityConfiguration. */
export function defaultPolicyOf(defaults: Readonly<Record<string, string | undefined>>): ReadPolicy {
  const given = Object.entries(defaults).filter(([, value]) => value);
  const all = { enforce: 'privileged', audit: 'privileged', warn: 'privileged', ...Object.fromEntries(given) };
  const labels = Object.fromEntries(Object.entries(all).map(([mode, value]) => [PREFIX + mode, String(value)]));
  const { policy, errors } = policyOf({ [`${PREFIX}warn-version`]: 'latest', ...labels });
  const place = (field: string): string => field.replace(/^.*\/(.*)\]$/, 'defaults.$1');
  return { policy, errors: errors.map((error) => ({ ...error, field: place(error.field) })) };
}

/**
 * Reads the labels of a namespace. An invalid level counts as `restricted` for enforcement, and as `privileged`
 * otherwise. Source: pod-security-admission/api PolicyToEvaluate.
 */
export function policyOf(labels: Readonly<Record<string, string>> = {}, defaults: Policy = NO_POLICY): ReadPolicy {
  const errors: FieldError[] = [];
  const wrong = (label: string, value: string, why: string): void => {
    errors.push(fieldInvalid(`metadata.labels[${label}]`, value, why));
  };
  const read = (mode: 'enforce' | 'audit' | 'warn'): Standard & { readonly isValid: boolean } => {
    const level = labels[PREFIX + mode];
    const version = labels[`${PREFIX}${mode}-version`];
    const known = LEVELS.find((one) => one === level);
    if (level !== undefined && known === undefined) wrong(PREFIX + mode, level, `must be one of ${LEVELS.join(', ')}`);
    const minor = /^v1\.(0|[1-9]\d*)$/.exec(version ?? '')?.[1];
    if (version !== undefined && version !== 'latest' && minor === undefined)
      wrong(`${PREFIX}${mode}-version`, version, 'must be "latest" or "v1.x"');
    const wrongLevel = mode === 'enforce' ? 'restricted' : 'privileged';
    const wanted = minor === undefined ? 'latest' : Number(minor);
    return {
      level: known ?? (level === undefined ? defaults[mode].level : wrongLevel),
      version: version === undefined ? defaults[mode].version : wanted,
      isValid: known !== undefined,
    };
  };
  const { isValid, ...enforce } = read('enforce');
  const { isValid: _, ...audit } = read('audit');
  const { isValid: __, ...own } = read('warn');
  // A namespace that only enforces a standard also warns about templates.
  const isSilent = labels[`${PREFIX}warn`] === undefined;
  const follows = isSilent && isValid && strictnessOf(enforce.level) > strictnessOf(own.level);
  const version = labels[`${PREFIX}warn-version`] === undefined ? enforce.version : own.version;
  return { policy: { enforce, audit, warn: follows ? { level: enforce.level, version } : own }, errors };
}
