import { StoreError } from '../base/store-error.ts';
import { COMMAND_RULES, type CommandBody } from './command-rules.ts';
import { type Command, decodeCommand, encodeCommand } from './gen/command.ts';
import { WireError } from './reader.ts';

/** The newest command format that this code understands. The cluster's format is the members' minimum. */
export const COMMAND_FORMAT = Math.max(
  ...Object.values(COMMAND_RULES).map((rules) => ('isUngated' in rules ? 0 : rules.format)),
);

/** The format that every version understands, and the cluster's format until it is raised. */
export const FIRST_COMMAND_FORMAT = 1;

/** The fields of a command besides its body. */
export interface CommandOptions {
  /** The user on whose behalf the command runs. Undefined for the store's own commands. */
  readonly identity?: Command['identity'];
  /** The limit on live data that the command must not exceed; 0 means unlimited. */
  readonly quotaBytes?: number;
  /** The format that all members understand. Default: the first. */
  readonly clusterFormat?: number;
}

/**
 * Encodes a command as the data of a log entry. The proposer must never reuse an `id`.
 * Errors: UNIMPLEMENTED if the command is newer than the cluster's format, because a member could not apply it.
 */
export function encodeLogCommand(id: bigint, body: CommandBody, options: CommandOptions = {}): Uint8Array {
  const { identity, quotaBytes = 0, clusterFormat = FIRST_COMMAND_FORMAT } = options;
  const { format } = COMMAND_RULES[body.case];
  // The command that raises the format states what all members understand.
  const understood = body.case === 'clusterFormat' ? Math.max(clusterFormat, body.clusterFormat.format) : clusterFormat;
  if (format > understood && !isUngated(body, format))
    throw new StoreError(
      'UNIMPLEMENTED',
      `the cluster has format ${clusterFormat}, this needs ${format}: upgrade all members`,
    );
  return encodeCommand({ format, id, identity, body, quotaBytes });
}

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
 * Decodes the data of a log entry without throwing. Byte fields of the body are views of `data`.
 */
export function openCommand(data: Uint8Array): OpenedCommand {
  if (data.length === 0) return { type: 'empty' };
  try {
    const { format, id, identity, body, quotaBytes } = decodeCommand(data);
    if (format > COMMAND_FORMAT && !isUngated(body, format)) return { type: 'newer', id, format };
    if (format === 0 || body === undefined) return { type: 'unknown', id, reason: 'no command' };
    return { type: 'command', id, body, identity, quotaBytes };
  } catch (error) {
    if (error instanceof WireError) return { type: 'unknown', id: 0n, reason: error.message };
    throw error;
  }
}

/** Reports whether a command of this format is independent of the cluster's format. */
function isUngated(body: CommandBody | undefined, format: number): boolean {
  const rules = body && COMMAND_RULES[body.case];
  return rules?.format === format && 'isUngated' in rules;
}
