import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { type Running, start } from '../../kit/process.ts';
import type { Values } from './items.ts';

const REPLICAS = 2;
const RESTART_MS = 5000;

/** A line of a client's output. */
interface Report {
  readonly cache?: Values;
  readonly leading?: number;
}

/** The time in which one process reported that it led. */
export interface Term {
  readonly process: Running;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** The processes of one client: an observer that must never exit, and replicas that restart as in a Pod. */
export class Deployment {
  readonly #observer: Running;
  readonly #replicas: Running[] = [];
  readonly #stopping = new AbortController();

  constructor([command, ...args]: readonly [string, ...string[]], env: Readonly<NodeJS.ProcessEnv>) {
    const startAs = (role: string): Running => start(command, [...args, role], { env });
    this.#observer = startAs('observer');
    for (let i = 0; i < REPLICAS; i++) void this.#keepRunning(() => startAs('replica'));
  }

  /** Returns every state of the observer's cache so far. */
  caches(): readonly Values[] {
    assert.equal(this.#observer.child.exitCode, null, 'the observer has exited');
    return reportsOf(this.#observer).flatMap(({ cache }) => (cache === undefined ? [] : [cache]));
  }

  /** Returns the terms in the order of their ends. */
  terms(): readonly Term[] {
    const terms = this.#replicas.flatMap((process) => {
      const times = reportsOf(process).flatMap(({ leading }) => leading ?? []);
      return times.length === 0 ? [] : { process, fromMs: Math.min(...times), untilMs: Math.max(...times) };
    });
    return terms.sort((a, b) => a.untilMs - b.untilMs);
  }

  /** Returns the ends of the logs of the newest replicas and the observer. */
  logs(): string {
    return [...this.#replicas.slice(-REPLICAS), this.#observer]
      .map((each) => each.errors().slice(-1500))
      .join('\n---\n');
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all([this.#observer, ...this.#replicas].map((each) => each.stop('SIGKILL')));
  }

  async #keepRunning(startReplica: () => Running): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const replica = startReplica();
      this.#replicas.push(replica);
      await replica.exited;
      await delay(RESTART_MS, undefined, { signal }).catch(() => undefined);
    }
  }
}

function reportsOf(process: Running): readonly Report[] {
  const lines = process.output().split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line));
}
