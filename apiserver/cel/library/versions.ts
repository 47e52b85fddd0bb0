import { goQuoted } from '../../errors.ts';
import { countWork } from '../../scheme/work.ts';
import { EvaluationError } from '../errors.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import type { Opaque } from '../values.ts';
import { split } from './texts.ts';

/** A semantic version. Source: apiserver pkg/cel/library/semverlib.go; the messages are those of blang/semver. */
class Version implements Opaque {
  readonly typeName = 'kubernetes.Semver';
  readonly numbers: readonly bigint[];
  readonly before: readonly string[];
  constructor(numbers: readonly bigint[], before: readonly string[]) {
    this.numbers = numbers;
    this.before = before;
  }
  equals(other: Version): boolean {
    return versionOrder(this, other) === 0;
  }
}

function version(text: string, normalize = false): Version {
  const found = parseVersion(text, normalize);
  if (typeof found === 'string') throw new EvaluationError(found);
  return found;
}

/** Returns the version, or why the text is none. Normalizing turns `v1.02` into `1.2.0`. */
function parseVersion(text: string, normalize = false): Version | string {
  if (!normalize) return text === '' ? 'Version string empty' : versionOf(split(text, '.', 3n));
  const parts = split(text.replace(/^v/, ''), '.', 3n).map((part) =>
    part.length > 1 ? part.replace(/^0*/, '').replace(/^(?!\d)/, '0') : part,
  );
  if (parts.length < 3 && /[+-]/.test(parts.at(-1) ?? ''))
    return 'short version cannot contain PreRelease/Build meta data';
  return versionOf([...parts, '0', '0']);
}

function versionOf([major = '', minor = '', rest]: readonly string[]): Version | string {
  if (rest === undefined) return 'No Major.Minor.Patch elements found';
  const [release = '', build] = split(rest, '+', 2n);
  const [patch = '', prerelease] = split(release, '-', 2n);
  const before = prerelease?.split('.') ?? [];
  countWork(rest.length);
  const problem =
    numberProblem(major, 'Major number') ??
    numberProblem(minor, 'Minor number') ??
    numberProblem(patch, 'Patch number') ??
    firstProblem(before, (part) =>
      /^\d+$/.test(part) ? numberProblem(part, 'Numeric PreRelease version') : wordProblem(part, 'Prerelease'),
    ) ??
    firstProblem(build?.split('.') ?? [], (part) => wordProblem(part, 'Build meta data'));
  return problem ?? new Version([major, minor, patch].map(BigInt), before);
}

function firstProblem(parts: readonly string[], problemOf: (part: string) => string | undefined): string | undefined {
  const wrong = parts.find(problemOf);
  return wrong === undefined ? undefined : problemOf(wrong);
}

function numberProblem(text: string, name: string): string | undefined {
  if (/\D/.test(text)) return `Invalid character(s) found in ${name.toLowerCase()} ${goQuoted(text)}`;
  if (/^0\d/.test(text)) return `${name} must not contain leading zeroes ${goQuoted(text)}`;
  if (text === '') return 'strconv.ParseUint: parsing "": invalid syntax';
  return text.length > 20 || BigInt(text) >= 2n ** 64n
    ? `strconv.ParseUint: parsing "${text}": value out of range`
    : undefined;
}

function wordProblem(text: string, name: string): string | undefined {
  if (text === '') return `${name} is empty`;
  return /[^0-9A-Za-z-]/.test(text)
    ? `Invalid character(s) found in ${name.toLowerCase()} ${goQuoted(text)}`
    : undefined;
}

function versionOrder(a: Version, b: Version): number {
  for (const [i, number] of a.numbers.entries()) {
    const other = b.numbers[i] ?? 0n;
    if (number !== other) return number < other ? -1 : 1;
  }
  if (a.before.length === 0 || b.before.length === 0) return Math.sign(b.before.length - a.before.length);
  countWork(a.before.length);
  for (let i = 0; i < Math.max(a.before.length, b.before.length); i++) {
    const one = a.before[i];
    const other = b.before[i];
    if (one === other) continue;
    if (one === undefined || other === undefined) return one === undefined ? -1 : 1;
    const isNumber = /^\d+$/.test(one);
    const otherIsNumber = /^\d+$/.test(other);
    if (isNumber && otherIsNumber) return BigInt(one) < BigInt(other) ? -1 : 1;
    if (isNumber !== otherIsNumber) return isNumber ? -1 : 1;
    return one < other ? -1 : 1;
  }
  return 0;
}

export const VERSIONS: readonly WrittenOverload[] = [
  overload('semver(string): Semver', (text: string) => version(text)),
  overload('semver(string, bool): Semver', version),
  overload('isSemver(string): bool', (text: string) => parseVersion(text) instanceof Version),
  overload(
    'isSemver(string, bool): bool',
    (text: string, normalize: boolean) => parseVersion(text, normalize) instanceof Version,
  ),
  overload('Semver->isGreaterThan(Semver): bool', (a: Version, b: Version) => versionOrder(a, b) > 0),
  overload('Semver->isLessThan(Semver): bool', (a: Version, b: Version) => versionOrder(a, b) < 0),
  overload('Semver->compareTo(Semver): int', (a: Version, b: Version) => BigInt(versionOrder(a, b))),
  ...['major', 'minor', 'patch'].map((name, i) =>
    overload(`Semver->${name}(): int`, ({ numbers }: Version) => numbers[i] ?? 0n),
  ),
];
