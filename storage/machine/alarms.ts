import { AlarmType } from '../../proto/gen/etcd.ts';

/** An alarm raised for a member. `alarm` is one of etcd's AlarmType values, never NONE. */
export interface ActiveAlarm {
  readonly memberID: bigint;
  readonly alarm: number;
  /** Whether a member raised the alarm itself rather than a client. Such an alarm clears when its cause is gone. */
  readonly automatic: boolean;
}

/** The alarms of all members. While one is active, every member rejects the commands that could make matters worse. */
export class Alarms {
  readonly #byKey = new Map<string, ActiveAlarm>();
  #isFull = false;
  #isCorrupt = false;

  /** Whether any member is out of space. If so, commands that add data are rejected. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Whether there is corruption that is not attributed to a single, fenced member. If so, writes are rejected. */
  get isCorrupt(): boolean {
    return this.#isCorrupt;
  }

  /** Returns the alarms of `type`, or all for NONE, sorted by type and then by member. */
  list(type: number): readonly ActiveAlarm[] {
    return [...this.#byKey.values()]
      .filter(({ alarm }) => type === AlarmType.NONE || alarm === type)
      .sort((a, b) => a.alarm - b.alarm || (a.memberID < b.memberID ? -1 : 1));
  }

  get(memberID: bigint, alarm: number): ActiveAlarm | undefined {
    return this.#byKey.get(keyOf(memberID, alarm));
  }

  set(active: ActiveAlarm): void {
    this.#byKey.set(keyOf(active.memberID, active.alarm), active);
    this.#count();
  }

  delete({ memberID, alarm }: Pick<ActiveAlarm, 'memberID' | 'alarm'>): void {
    this.#byKey.delete(keyOf(memberID, alarm));
    this.#count();
  }

  #count(): void {
    this.#isFull = this.list(AlarmType.NOSPACE).length > 0;
    this.#isCorrupt = this.list(AlarmType.CORRUPT).some((active) => !isFenced(active));
  }
}

/**
 * Reports whether the alarm fences one member, whose corruption it or a majority detected. That member serves no
 * clients, and the others continue.
 */
export function isFenced({ memberID, alarm, automatic }: ActiveAlarm): boolean {
  return alarm === AlarmType.CORRUPT && automatic && memberID !== 0n;
}

function keyOf(memberID: bigint, alarm: number): string {
  return `${alarm}/${memberID}`;
}

/** Reports whether a machine has the alarm that fences `member`. */
export function isAccused(machine: { alarms(type: number): readonly ActiveAlarm[] }, member: bigint): boolean {
  return machine.alarms(AlarmType.CORRUPT).some((active) => isFenced(active) && active.memberID === member);
}
