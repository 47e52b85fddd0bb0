import { type Command, decodeCommand, encodeCommand } from './gen/command.ts';
import { WireError } from './reader.ts';

/**
 * The newest command format (command.proto) that this code understands. The cluster's format is the members' minimum.
 */
export const COMMAND_FORMAT = 2;

/** The format that every version understands, and the cluster's format until it is raised. */
export const FIRST_COMMAND_FORMAT = 1;

/**
 * The format of a takeover's commands. It makes an older member stop instead of skipping them. Only clusters that a
 * takeover founded have them, so no cluster's format is raised to it, and the others can still be downgraded.
 */
const TAKEOVER_FORMAT = 3;

export type CommandBody = NonNullable<Command['body']>;

/** The fields of a command besides its body. */
export interface CommandOptions {
  /** The user on whose behalf the command runs. Undefined for the store's own commands. */
  readonly identity?: Command['identity'];
  /** The limit on live data that the command must not exceed; 0 means unlimited. */
  readonly quotaBytes?: number;
}

/** Encodes a command as the data of a log entry. The proposer must never reuse an `id`. */
export function sealCommand(id: bigint, body: CommandBody, options: CommandOptions = {}): Uint8Array {
  const { identity, quotaBytes = 0 } = options;
  return encodeCommand({ format: formatOf(body), id, identity, body, quotaBytes });
}

/**
 * Returns the format that introduced a command. A command newer than the cluster's format must not be proposed, because
 * an older member could not apply it.
 */
export function formatOf({ case: name }: CommandBody): number {
  return SINCE_FORMAT[name] ?? FIRST_COMMAND_FORMAT;
}

const SINCE_FORMAT: { readonly [K in CommandBody['case']]?: number } = {
  clusterFormat: 2,
  stateHashMark: 2,
  stateHashVote: 2,
  takeover: TAKEOVER_FORMAT,
};

export type OpenedCommand =
  | {
      readonly type: 'command';
      readonly id: bigint;
      readonly body: CommandBody;
      readonly identity: Command['identity'];
      readonly quotaBytes: number;
    }
  /** An entry without a command, such as a new leader's first. */
  | { readonly type: 'empty' }
  /** A command in a newer format than this code understands. */
  | { readonly type: 'newer'; readonly id: bigint; readonly format: number }
  /** An invalid command. `id` is 0 if it could not be decoded. */
  | { readonly type: 'unknown'; readonly id: bigint; readonly reason: string };

/**
 * Decodes the data of a log entry without throwing. Byte fields of the body are views of `data`. `newest` is the newest
 * supported format.
 */
export function openCommand(data: Uint8Array, newest = COMMAND_FORMAT): OpenedCommand {
  if (data.length === 0) return { type: 'empty' };
  try {
    const { format, id, identity, body, quotaBytes } = decodeCommand(data);
    const isTakeover = format === TAKEOVER_FORMAT && body?.case === 'takeover';
    if (format > newest && !isTakeover) return { type: 'newer', id, format };
    if (format === 0 || body === undefined) return { type: 'unknown', id, reason: 'no command' };
    return { type: 'command', id, body, identity, quotaBytes };
  } catch (error) {
    if (error instanceof WireError) return { type: 'unknown', id: 0n, reason: error.message };
    throw error;
  }
}
