import type { Finding, Request } from './model.ts';
import { when } from './steps.ts';

const finding =
  (level: Finding['level']) =>
  (name: string, isFound: boolean, text: string): readonly Finding[] =>
    when(isFound, { name, level, text });

/** Each returns a finding of its level if the condition holds. */
export const warning = finding('warning');
export const error = finding('error');
export const conflict = finding('conflict');

/** Turns the errors that --ignore-preflight-errors names into warnings. */
export function withIgnored({ ignored }: Request, findings: readonly Finding[]): readonly Finding[] {
  const isIgnored = ({ level, name }: Finding): boolean =>
    level === 'error' && (ignored.includes('all') || ignored.includes(name.toLowerCase()));
  return findings.map((each) => (isIgnored(each) ? { ...each, level: 'warning' } : each));
}
