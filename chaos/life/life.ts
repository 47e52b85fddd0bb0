/** The state of one life: what its operator knows, and what Keelson has promised. */

import type { Prng } from '../../base/prng.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { sleep } from '../../io/timers.ts';
import type { Identity } from '../../kube-client/access.ts';
import type { HttpRequest } from '../../kube-client/connections.ts';
import { pending, using, waitFor } from '../../server/host/wait.ts';
import { adminAccess } from '../../server/master/state/admin-api.ts';
import { type MasterRecord, readRecord, requireRecord, storeAccess } from '../../server/master/state/directory.ts';
import type { Observation } from '../../server/master/status/observation.ts';
import type { Problem } from '../../server/master/status/problems.ts';
import { apiUrlOf, type Balancer, type Box, type CommandLine, type Lab, type Result } from './lab.ts';

/** The JSON of `keelson status`. */
export type Status = Observation & { readonly problems: readonly Problem[] };

/** The promises that a restore must keep once they are in the archive. */
export interface Promises {
  /** Credentials that were revoked, or whose CA was replaced. */
  readonly withdrawn: readonly Credential[];
  /** The values that `RETENTION` may have. */
  readonly retentions: readonly string[];
}

export interface Credential extends Identity {
  readonly user: string;
}

/** A setting whose newest value outlasts a restore. */
export const RETENTION = 'backup-keep-all';

/**
 * Fixed steps on a healthy cluster, in place of drawn procedures and faults. `recuperate` repairs and checks the
 * cluster, as the end of every life does.
 */
export type Script = (life: Life, recuperate: () => Promise<void>) => Promise<void>;

/** Thrown into a procedure whose cluster has been switched off. */
export class Abandoned extends Error {
  override readonly name = 'Abandoned';
}

export class Life {
  readonly lab: Lab;
  readonly prng: Prng;
  /** The boxes that the operator wants to be masters. */
  readonly wanted = new Set<Box>();
  /** Counts the times that all masters were switched off for good. */
  epoch = 0;
  promises: Promises = { withdrawn: [], retentions: [''] };
  /** The last state that the status has shown to be in the archive. */
  archived = { promises: this.promises, timeline: 0, revision: 0 };
  /** The revision that all masters had when they were last healthy. */
  replicated = 0;
  /** Credentials that all masters have confirmed to reject. */
  enforced: readonly Credential[] = [];
  /** The time by which masters must enforce the revocations that they have not confirmed. */
  enforceByMs = 0;
  /** The acknowledged writes that no plan has declared lost. */
  writes: { readonly name: string; readonly revision: number }[] = [];
  /** Puts back each box's directory from when the masters were last healthy. */
  readonly images = new Map<Box, () => Promise<void>>();
  /** Whether a rotation of the CAs may have begun. */
  hasRotated = false;
  /** The archive that the cluster should use. */
  archiveUrl: string;
  /** That archive may lack the points up to this revision. */
  archivedSince = 0;
  /** Whether any archive is gone for good. */
  hasLostArchive = false;
  /** Whether a majority of replaced masters has started while it could not know of its successor. */
  hadUninformedMajority = false;
  /** The volumes that the operator has retained, each with a revision at which it was about to be destroyed. */
  readonly rescued: { readonly name: string; readonly revision: number; readonly epoch: number }[] = [];
  /** A node's balancer, if the lab has one. */
  balancer: Balancer | undefined;
  #names = 0;

  constructor(lab: Lab, prng: Prng) {
    this.lab = lab;
    this.prng = prng;
    this.archiveUrl = lab.archiveUrl;
  }

  /** The boxes that have joined the current generation. */
  get masters(): readonly Box[] {
    return [...this.wanted].filter((box) => !box.history.isReplaced && recordOf(box)?.state === 'member');
  }

  /** Returns the masters on which an operator would run a command: the best that there are. */
  get hosts(): readonly Box[] {
    const ready = this.masters.filter(({ isReady }) => isReady);
    const sound = ready.filter(({ history }) => !history.isLeaving && !history.isDamaged);
    return [sound, ready, this.masters].find((boxes) => boxes.length > 0) ?? [...this.wanted];
  }

  nextNumber(): number {
    return ++this.#names;
  }

  /** Errors of this and the following methods: Abandoned. */
  async unlessAbandoned<T>(work: Promise<T>): Promise<T> {
    const { epoch } = this;
    const result = await work;
    if (epoch !== this.epoch) throw new Abandoned();
    return result;
  }

  /** Waits for a random time. Short waits are more likely. */
  pause(maxMs: number): Promise<void> {
    return this.unlessAbandoned(sleep(this.lab.clock, maxMs * this.prng.unit() ** 2));
  }

  /** Reports whether the condition held in time. */
  until(timeoutMs: number, holds: () => boolean | Promise<boolean>): Promise<boolean> {
    const check = async () => (await holds()) || pending();
    const wait = { clock: this.lab.clock, timeoutMs, pauseMs: 1000, onTimeout: () => false };
    return this.unlessAbandoned(waitFor(wait, check));
  }

  readonly run = async (
    line: CommandLine,
    { on = this.prng.pick(this.hosts), killAfterMs }: { on?: Box | undefined; killAfterMs?: number | undefined } = {},
  ): Promise<Result> => {
    const prompt = `${on.name}$ keelson ${line.join(' ')}`;
    this.lab.note(prompt);
    const result = await this.unlessAbandoned(on.run(line, { killAfterMs }));
    this.lab.note(`${prompt}: ${result.code === undefined ? 'killed' : `exit code ${result.code}`} ${result.message}`);
    return result;
  };

  /** Returns undefined if no member responds. */
  async status(on?: Box): Promise<Status | undefined> {
    const { code, output } = await this.run(['status', '--json'], { on });
    return code === 0 ? JSON.parse(output) : undefined;
  }
}

/** Returns a box's record, or undefined if it has no usable one. */
export function recordOf({ paths }: Box): MasterRecord | undefined {
  try {
    return readRecord(paths);
  } catch {
    return undefined;
  }
}

/** Runs `work` on the store, with a box's certificate. */
export const withStore = async <T>(lab: Lab, { paths }: Box, work: (kv: KvClient) => Promise<T>): Promise<T> =>
  using(lab.connect(storeAccess(paths, requireRecord(paths))), work);

/** Calls a box's API as its administrator. Returns the response, or undefined after any failure. */
export function callApi<T = object>(
  life: Life,
  box: Box,
  { path, ...request }: Omit<HttpRequest, 'url' | 'timeoutMs'> & { readonly path: string },
): Promise<T | undefined> {
  const call = async (): Promise<T | undefined> => {
    const url = apiUrlOf(box) + path;
    const { status, text } = await life.lab.send(adminAccess(box.paths), { ...request, url, timeoutMs: 5000 });
    return status < 300 ? JSON.parse(text) : undefined;
  };
  return life.unlessAbandoned(call().catch(() => undefined));
}

/** Returns the flag that a message names as accepting a loss, without its dashes. */
export const consentFlagIn = (message = ''): string | undefined => /--([\w-]+) accepts the loss/.exec(message)?.[1];

/** Returns a `run` whose operator accepts a loss once the command has named it. */
export const accepting =
  (run: Life['run']): Life['run'] =>
  async (line, options) => {
    const first = await run(line, options);
    const flag = consentFlagIn(first.message);
    return flag === undefined ? first : run([...line, `--${flag}`], options);
  };

/** Reports whether a command exits with 0. */
export const succeeds = async (command: Promise<Result>): Promise<boolean> => (await command).code === 0;

/** Runs a command, and fails the life unless it succeeds. */
export async function runOrFail(life: Life, on: Box, line: CommandLine): Promise<void> {
  const { code, message } = await life.run(line, { on });
  if (code !== 0) life.lab.fail(`keelson ${line[0]} fails on ${on.name}: ${message}`);
}

/** Awaits a procedure, which may be abandoned. */
export const settle = (work: Promise<unknown>): Promise<unknown> =>
  work.catch((error: unknown) => error instanceof Abandoned || Promise.reject(error));
