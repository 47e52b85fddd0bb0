import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { StatusSummary } from '../page/contract.ts';

type Fields = Readonly<Record<string, unknown>>;
type Condition = StatusSummary['conditions'][number];

/** The types of conditions that should be true, and that should not. Others are not judged. */
const GOOD = /^(?:Ready|ContainersReady|Available|Progressing|PodScheduled|Initialized|Established)$/;
const BAD = /(?:Pressure|Failed|Failure|Unavailable|Degraded|Stalled)$/;

/** Returns the scalar fields, the containers and the conditions of an object's status, which may have any shape. */
export function statusSummary(object: StoredObject): StatusSummary {
  const status = recordOf(object['status']);
  const itemsOf = (name: string): readonly Fields[] =>
    Array.isArray(status[name]) ? status[name].slice(0, CONSOLE_LIMITS.maxStatusItems).map(recordOf) : [];
  return {
    fields: Object.entries(status)
      .filter(([name, value]) => typeof value !== 'object' && name !== 'observedGeneration')
      .slice(0, CONSOLE_LIMITS.maxStatusItems)
      .map(([name, value]) => ({ name, value: textOf(value).slice(0, CONSOLE_LIMITS.maxValueLength) })),
    conditions: [
      ...['initContainerStatuses', 'containerStatuses'].flatMap(itemsOf).map(containerOf),
      ...itemsOf('conditions').map(conditionOf),
    ],
  };
}

function containerOf({ name, state, lastState, restartCount }: Fields): Condition {
  const [phase = '', value] = Object.entries(recordOf(state))[0] ?? [];
  const { reason, message, exitCode } = recordOf(value);
  const last = recordOf(recordOf(lastState)['terminated']);
  const details = [
    exitCode !== undefined && `exit code ${textOf(exitCode)}`,
    Boolean(restartCount) && `restarts: ${textOf(restartCount)}`,
    'exitCode' in last && `last exit code ${joined([last['exitCode'], last['reason']], ', ')}`,
    message,
  ];
  return {
    type: `Container ${textOf(name)}`,
    status: textOf(reason) || phase,
    detail: joined(details.filter(Boolean), '; '),
    isProblem: phase === 'waiting' || Boolean(exitCode),
  };
}

function conditionOf({ type, status, reason, message }: Fields): Condition {
  const isProblem = status === 'True' ? BAD.test(textOf(type)) : GOOD.test(textOf(type)) && reason !== 'PodCompleted';
  return { type: textOf(type), status: textOf(status), detail: joined([reason, message], ': '), isProblem };
}

const joined = (values: readonly unknown[], separator: string): string =>
  values
    .map(textOf)
    .filter((text) => text !== '')
    .join(separator);

const recordOf = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : {};

const textOf = (value: unknown): string => (value === undefined || typeof value === 'object' ? '' : String(value));
