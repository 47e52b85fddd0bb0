import type { StatusResponse } from '../proto/gen/etcd.ts';

/** An alarm that a member has raised. */
export interface ActiveAlarm {
  readonly memberId: bigint;
  readonly name: 'NOSPACE' | 'CORRUPT';
}

/** Parses the alarms from the `errors` of a Status response, in etcd's format. */
export function alarmsOf(status: StatusResponse): readonly ActiveAlarm[] {
  return status.errors.flatMap((text) =>
    [...text.matchAll(/memberID:(\d+) alarm:(NOSPACE|CORRUPT)/g)].map(([, memberId, name]) => ({
      memberId: BigInt(memberId ?? '0'),
      name: name === 'CORRUPT' ? ('CORRUPT' as const) : ('NOSPACE' as const),
    })),
  );
}
