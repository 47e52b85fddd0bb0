import { ApiError } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { Reservation, ReserveOptions, Strategy } from './definition.ts';
import type { WriteOptions } from './registry.ts';

/** The resources that one write of an object takes from shared pools, until they are kept or released. */
export class Claim {
  readonly #strategy: Strategy;
  readonly #options: ReserveOptions;
  #taken: Reservation | undefined;

  constructor(strategy: Strategy, { dryRun = false, context }: WriteOptions) {
    this.#strategy = strategy;
    this.#options = { dryRun, dependencies: context?.dependencies };
  }

  /** Allocates the object's resources and writes them into `object`. Errors: ApiError. */
  async take(object: KubeObject, old: KubeObject | undefined): Promise<void> {
    this.#taken = await this.#strategy.reserve?.(object, old, this.#options);
  }

  /** Keeps the allocations if `write` succeeds, and releases them otherwise. */
  async during<T>(write: () => Promise<T>, isWritten: (result: T) => boolean): Promise<T> {
    let result: T;
    try {
      result = await write();
    } catch (error) {
      // After any other error, the object may still have been written. The repair loop finds allocations without an
      // owner.
      if (error instanceof ApiError && error.code < 500) await this.#taken?.undo();
      throw error;
    }
    await (isWritten(result) ? this.#taken?.keep() : this.#taken?.undo());
    return result;
  }
}
