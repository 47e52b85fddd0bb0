import { AlarmType } from '../proto/gen/etcd.ts';
import type { ActiveAlarm } from '../storage/machine/machine.ts';
import type { MemberEvent } from './observer.ts';

/** Returns the events for the alarms raised or cleared between `before` and `after`. */
export function alarmEvents(before: readonly ActiveAlarm[], after: readonly ActiveAlarm[]): readonly MemberEvent[] {
  return [
    ...after.filter((each) => !has(before, each)).map((each) => alarmEvent(each, { isActive: true })),
    ...before.filter((each) => !has(after, each)).map((each) => alarmEvent(each, { isActive: false })),
  ];
}

/** Returns the name of an alarm's type. */
export function alarmName({ alarm }: ActiveAlarm): 'NOSPACE' | 'CORRUPT' {
  return alarm === AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE';
}

function has(alarms: readonly ActiveAlarm[], { memberID, alarm }: ActiveAlarm): boolean {
  return alarms.some((each) => each.memberID === memberID && each.alarm === alarm);
}

function alarmEvent(active: ActiveAlarm, { isActive }: { readonly isActive: boolean }): MemberEvent {
  return { type: 'alarm', memberId: active.memberID, alarm: alarmName(active), isActive };
}
