import type { Finding } from './finding.ts';
import { glob } from './state/ignore.ts';

/** Reports whether one of the values of `--accept` names a finding. */
export const isAccepted = (finding: Finding, patterns: readonly string[]): boolean =>
  patterns.some(
    (pattern) =>
      [finding.subject, finding.text].some((name) => glob(pattern, 's').test(`${finding.kind}: ${name}`)) ||
      coversFields(pattern, finding),
  );

/** A list of fields also accepts a difference in only some of them. */
function coversFields(pattern: string, { kind, subject, fields }: Finding): boolean {
  const [, name, list = '', more = 0] = /^(.*?) differs in (.*?)(?: and (\d+) more)?$/s.exec(pattern) ?? [];
  if (name === undefined || fields === undefined || !glob(name).test(`${kind}: ${subject}`)) return false;
  const listed = list.split(', ').map((field) => glob(`${field}.*`));
  return fields.filter((field) => !listed.some((one) => one.test(`${field}.`))).length <= Number(more);
}
