import assert from 'node:assert/strict';
import { Prng } from '../../../base/prng.ts';
import { type Machine, WAIT } from '../../kit/masters.ts';
import { eventually } from '../../kit/wait.ts';
import type { Deployment } from './deployment.ts';
import type { Items, Values } from './items.ts';

/** A program that follows the README. */
export interface Client {
  /** Also the name of its namespace. */
  readonly name: string;
  command(): Promise<readonly [string, ...string[]]>;
  itemsIn(namespace: string): Items;
  /** Set if its library lets two replicas work at once. */
  readonly mayOverlap?: boolean;
  /** Set if its cache keeps an object that is missing from a new list. */
  readonly keepsUnlisted?: boolean;
}

/** After an outage, client-go waits up to a minute before it lists again, and gRPC up to two before it connects. */
const CATCH_UP = { ...WAIT, timeoutMs: 240_000, everyMs: 1000 };

/** A running client, with the values that the cluster has acknowledged for it. Each write has a higher value. */
export class Subject {
  readonly client: Client;
  readonly deployment: Deployment;
  expected: Values = {};
  readonly #items: Items;
  readonly #prng = new Prng(1);
  #writes = 0;

  constructor(client: Client, deployment: Deployment) {
    this.client = client;
    this.deployment = deployment;
    this.#items = client.itemsIn(client.name);
  }

  /** Creates two items, updates one and deletes one. */
  async change(master: Machine): Promise<void> {
    await this.#put(master, `item-${this.#writes}`);
    await this.#put(master, `item-${this.#writes}`);
    await this.#put(master, this.#prng.pick(Object.keys(this.expected)));
    const name = this.#prng.pick(Object.keys(this.expected));
    await eventually('a deletion', () => this.#items.remove(master, name).then(() => true), WAIT);
    const { [name]: _, ...rest } = this.expected;
    this.expected = rest;
  }

  /** Waits until the cluster, the observer's cache and the leader's copies all have the expected values. */
  async untilCurrent(master: Machine): Promise<void> {
    const { client, deployment, expected } = this;
    const ofExisting = (values: Values): object =>
      Object.fromEntries(Object.keys(expected).map((name) => [name, values[name]]));
    const check = async (): Promise<true> => {
      deployment.restartReplicas();
      const cache = deployment.lastCache();
      // The cheapest comes first, because a client may lag for a minute.
      assert.deepEqual({ cache: client.keepsUnlisted ? ofExisting(cache) : cache }, { cache: expected });
      assert.deepEqual({ copies: ofExisting(await this.#items.read(master, 'copy')) }, { copies: expected });
      assert.deepEqual({ stored: await this.#items.read(master, 'value') }, { stored: expected });
      return true;
    };
    await eventually(`${client.name} is up to date`, check, { ...CATCH_UP, about: () => deployment.logs() });
  }

  /** Asserts that no cached value has fallen so far, and that no deleted item has returned. */
  assertCacheNeverWentBack(): void {
    const newest = new Map<string, number>();
    for (const cache of this.deployment.caches())
      for (const name of new Set([...newest.keys(), ...Object.keys(cache)])) {
        const value = Number(cache[name] ?? Number.POSITIVE_INFINITY);
        assert.ok(value >= (newest.get(name) ?? 0), `${this.client.name}: ${name} went back to ${value}`);
        newest.set(name, value);
      }
  }

  assertOneLeaderAtATime(): void {
    const terms = this.deployment.terms();
    for (const [i, { fromMs }] of terms.entries()) {
      const overlapMs = (terms[i - 1]?.untilMs ?? 0) - fromMs;
      assert.ok(overlapMs <= 0, `${this.client.name} had two leaders for ${overlapMs} ms`);
    }
  }

  async #put(master: Machine, name: string): Promise<void> {
    const value = String(++this.#writes);
    await eventually('a write', () => this.#items.put(master, name, value).then(() => true), WAIT);
    this.expected = { ...this.expected, [name]: value };
  }
}
