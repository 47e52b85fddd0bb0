import { StoreError, type StoreErrorCode } from '../../base/store-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import type { KvInput } from '../models/kv.ts';
import type { Call } from '../sim/records.ts';
import type { ActiveRun, MemberClient, SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';
import type { KvAnswer } from './kv-calls.ts';

/** Errors that no client should ever receive. */
const NEVER: ReadonlySet<StoreErrorCode> = new Set(['INTERNAL', 'UNKNOWN', 'CORRUPT', 'UNIMPLEMENTED']);

/** The member that a client calls. */
export interface Target {
  readonly name: string;
  readonly run: ActiveRun;
  readonly at: SimMember;
}

/** Makes a call of which a record is kept; undefined when its outcome is unknown. */
export async function recordedCall(
  world: World,
  client: number,
  input: KvInput,
  on: { readonly target: Target; readonly act: (kv: MemberClient) => Promise<KvAnswer> },
): Promise<KvAnswer | undefined> {
  const call: Call = {
    client,
    member: on.target.name,
    input,
    startMs: world.clock.nowMs(),
    start: world.nextTurn(),
    end: Number.POSITIVE_INFINITY,
    output: undefined,
    revision: 0,
    wrote: false,
  };
  world.records.calls.push(call);
  const answer = await attempt(world, client, on.target, on.act);
  world.note(
    () =>
      `client ${client} ${input.type} ${input.keys.join('+')} ${'value' in input ? input.value : ''} on ${on.target.name}: ${answer === undefined ? 'unknown' : `${JSON.stringify(answer.output)} at ${answer.revision}`}`,
    { type: 'call', client, startMs: call.startMs, isKnown: answer !== undefined },
  );
  if (answer === undefined) return undefined;
  call.end = world.nextTurn();
  call.output = answer.output;
  call.revision = answer.revision;
  call.wrote = answer.wrote;
  return answer;
}

/**
 * Returns the result of `act`, or undefined when it fails or the member dies. An error that clients must never get is a
 * violation.
 */
export async function attempt<T>(
  world: World,
  client: number,
  target: Target,
  act: (kv: MemberClient) => Promise<T>,
): Promise<T | undefined> {
  const { run, at } = target;
  await Promise.race([at.awake(), run.died]);
  if (run.isOver) return undefined;
  const work = act(run.client).catch((error: unknown) => {
    // No client receives a response of a dead process.
    if (run.isOver || run.isExcused || at.isTainted) return undefined;
    if (at.wasDamaged && (error instanceof StoreError || error instanceof DiskError) && error.code === 'CORRUPT')
      return undefined;
    if (!(error instanceof StoreError) || NEVER.has(error.code))
      world.violations.push(`client ${client}: ${error instanceof Error ? error.stack : String(error)}`);
    return undefined;
  });
  return Promise.race([work, run.died]);
}
