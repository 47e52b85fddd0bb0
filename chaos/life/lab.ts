/** The machines on which a life runs. `chaos/sim/life` simulates them, and `chaos/cluster/life` has real ones. */

import type { OperatorAction } from '../../config/error-class.ts';
import { EXIT } from '../../config/usage-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Host } from '../../server/host/host.ts';
import type { MasterPaths } from '../../server/master/state/directory.ts';
import type { Transport } from '../kubernetes/transport.ts';
import type { DrawnCommand } from './commands.ts';
import type { KmsServices } from './kms-services.ts';

export interface Lab {
  readonly clock: Clock;
  readonly boxes: readonly Box[];
  /** The faults that only this lab can inject. Each lasts until `heal`, or ends earlier. */
  readonly faults: Readonly<Record<string, (box: Box) => unknown>>;
  /** The URL of the archive with which the cluster is founded. */
  readonly archiveUrl: string;
  /** A lab without them plays no episodes. */
  readonly controls?: Controls;
  readonly kms?: KmsServices;
  /** Carries the administrator's calls to the API servers of the boxes that are not `isReplaced`. */
  readonly transport: Transport;
  send: Host['send'];
  connect: Host['connect'];
  /** Ends all faults, and starts or stops injecting some at the steps of the protocols. */
  heal(options: { readonly disturbsSteps: boolean }): void;
  /** Lets time pass in which nothing needs to happen. */
  skip(durationMs: number): Promise<void>;
  note(line: string): void;
  /** Reports a violation. */
  fail(text: string): void;
}

/** What the episodes need in order to inject exact faults, and to see their effect. */
export interface Controls {
  /** Cuts all links between two groups until `Lab.heal`. */
  partition(group: readonly Place[], rest: readonly Place[]): void;
  /** Waits until the calls that earlier faults have delayed have arrived. */
  drain(): Promise<void>;
  /** Disturbs the next call of a box with this method of the store's client, and resolves at that moment. */
  disturbCall(box: Box, method: string, fault: CallFault): Promise<void>;
  /** Resolves when a box next begins to replace one of these files. */
  untilWriting(box: Box, paths: readonly string[]): Promise<void>;
  setClockSkew(box: Box, skewMs: number): void;
  /** Makes an archive unreachable for good. */
  destroyArchive(url: string): void;
  /** Delays each of a box's requests to the archives. 0 ends that. */
  delayArchive(box: Box, delayMs: number): void;
  /** Returns how often a member has opened its client port on a box. */
  memberStarts(box: Box): number;
  /** Starts `keelson balance` for these servers. */
  startBalancer(place: Place, servers: readonly Box[]): Balancer;
}

export interface Balancer {
  /** Returns the servers that get its clients. */
  serves(): readonly Box[];
  stop(): void;
}

/** A call arrives late if its caller has long given up, and its locks have expired. */
export type CallFault = 'lost response' | 'late arrival';

type Place = Pick<Box, 'name' | 'address'>;

/** The place of all archives in the network. */
export const ARCHIVE: Place = { name: 'the archive', address: 'archive' };

/** One machine, whose service manager restarts `keelson server` as the packaged unit does. */
export interface Box {
  readonly name: string;
  readonly address: string;
  readonly paths: MasterPaths;
  /** The flags of `keelson server` besides those of the lab, the name, the address and the directory. */
  flags: Readonly<Record<string, string>>;
  /** Its `--backup-url`. Without one, it follows the cluster's settings. */
  archiveUrl: string | undefined;
  readonly history: BoxHistory;
  /** Whether the service runs or is about to be restarted. */
  readonly isActive: boolean;
  /** Whether the current process has printed that it is ready. */
  readonly isReady: boolean;
  /** The standard output of all processes of the service since the last `erase`. */
  readonly output: string;
  /** How the service last exited, unless it has been started or has become ready since. */
  readonly exit: Result | undefined;
  start(): void;
  /** Kills the service and all commands. */
  powerOff(): Promise<void>;
  /** Deletes a path in the directory. */
  remove(path: string): Promise<void>;
  /** Deletes the directory while the machine is off. */
  erase(): Promise<void>;
  /** Replaces `pki/` with that of another box while the machine is off. */
  copyPki(from: Box): Promise<void>;
  /** Writes a file outside the directory, and returns its path. */
  writeFile(name: string, text: string): Promise<string>;
  /** Copies `pki/` to a folder outside the directory, and returns its path. */
  savePki(): Promise<string>;
  /** Copies the directory, and returns a function that puts the copy back, or on another box, while that is off. */
  takeImage(): Promise<(to?: Box) => Promise<void>>;
  /** Runs a command on the directory, or on its archive. */
  run(line: CommandLine, options?: { readonly killAfterMs?: number | undefined }): Promise<Result>;
}

/** What the life has done to a box since it was last erased or found healthy. */
export interface BoxHistory {
  /** A restore, a recovery or a resume has replaced its cluster. */
  isReplaced: boolean;
  /** It has lost files, or has an earlier image of its disk. */
  isDamaged: boolean;
  /** The removal of its member has been requested. */
  isLeaving: boolean;
}

/** A command with its arguments, each flag as `--name` or `--name=value`. */
export type CommandLine = readonly [name: Exclude<DrawnCommand, 'server'>, ...args: string[]];

/** The end of a process. `code` is undefined if it was killed. */
export interface Result {
  readonly code: number | undefined;
  readonly output: string;
  readonly message: string;
  /** What the message advises. */
  readonly action?: OperatorAction | undefined;
}

/** As in packaging/keelson-server.service. */
export const UNIT = { restartMs: 2000, finalCodes: [EXIT.usage, EXIT.removed, EXIT.corrupt] as readonly unknown[] };
/** Part of what a master prints when it is ready. */
export const READY = ' is ready at ';

export const apiUrlOf = ({ address }: Box): string => `https://${address}:6443`;
