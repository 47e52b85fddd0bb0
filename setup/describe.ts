import { shell } from '../base/shell-word.ts';
import type { Finding, Stage, Step } from './model.ts';
import { TASKS } from './tasks.ts';

export const describeFinding = ({ level, name, text }: Finding): string =>
  `  ${level === 'warning' ? level : 'error'} [${name}]: ${text}`;

/** Returns the steps as text, without the contents of secret files. */
export const describeStages = (stages: readonly Stage[]): string =>
  stages
    .flatMap(({ title, steps }) => [`${title}:`, ...steps.flatMap(describeStep).map((line) => `  ${line}`)])
    .join('\n');

function describeStep(step: Step): readonly string[] {
  switch (step.type) {
    case 'write':
      if (step.mode !== 0o644) return [`write ${step.path} (secret, mode ${step.mode.toString(8)})`];
      return [`write ${step.path}`, ...(step.text.match(/^[^#\n].*/gm) ?? []).map((line) => `    ${line}`)];
    case 'remove':
      return [`remove ${step.path}`];
    case 'edit':
      return [`in ${step.path}, ${step.text === '' ? `remove /${step.pattern.source}/` : `set ${step.text}`}`];
    case 'verify':
      return [`compare the SHA-256 of ${step.path} with ${Object.values(step.expected).join()}`];
    case 'optional':
      return step.steps.flatMap(describeStep);
    case 'run':
      return [shell`${step.argv}`];
    case 'keelson':
      return [shell`keelson ${step.args}`];
    case 'key':
      return [`download ${step.url} to ${step.path}, or a renewed copy if it has expired`];
    case 'begin':
    case 'end':
      return [];
    case 'kill-shims':
      return ["kill the Pods' remaining processes"];
    case 'task':
      return [TASKS[step.task].text];
  }
}
