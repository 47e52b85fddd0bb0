import assert from 'node:assert/strict';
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

/** The processes of one client: an observer that must never exit, and replicas that may. */
export class Deployment {
  readonly #observer: Running;
  readonly #replicas: Running[] = [];
  readonly #startAs: (role: string) => Running;
  /** The earliest restart of each replica that has exited, in order. */
  readonly #restartsMs: number[] = [];
  #isStopped = false;

  constructor([command, ...args]: readonly [string, ...string[]], env: Readonly<NodeJS.ProcessEnv>) {
    this.#startAs = (role) => start(command, [...args, role], { env });
    this.#observer = this.#startAs('observer');
    for (let i = 0; i < REPLICAS; i++) this.#startReplica();
  }

  /** Replaces the replicas that have exited. During an outage, they would only exit again after a costly start. */
  restartReplicas(): void {
    while (!this.#isStopped && (this.#restartsMs[0] ?? Number.POSITIVE_INFINITY) <= performance.now()) {
      this.#restartsMs.shift();
      this.#startReplica();
    }
  }

  /** Returns every state of the observer's cache so far. */
  caches(): readonly Values[] {
    return this.#observed().map(cacheIn);
  }

  /** Returns the present state of the observer's cache. */
  lastCache(): Values {
    return cacheIn(this.#observed().at(-1) ?? '{}');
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
    this.#isStopped = true;
    await Promise.all([this.#observer, ...this.#replicas].map((each) => each.stop('SIGKILL')));
  }

  #observed(): readonly string[] {
    assert.equal(this.#observer.child.exitCode, null, 'the observer has exited');
    return linesOf(this.#observer).filter((line) => line.startsWith('{"cache"'));
  }

  #startReplica(): void {
    const replica = this.#startAs('replica');
    this.#replicas.push(replica);
    void replica.exited.then(() => this.#restartsMs.push(performance.now() + RESTART_MS));
  }
}

const linesOf = (process: Running): readonly string[] => process.output().split('\n').slice(0, -1);
const reportsOf = (process: Running): readonly Report[] => linesOf(process).map((line) => JSON.parse(line));
const cacheIn = (line: string): Values => (JSON.parse(line) as Report).cache ?? {};
