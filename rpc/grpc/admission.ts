import { GRPC_LIMITS } from './limits.ts';

/** A call that is waiting to run. */
export interface Runnable {
  run(): void;
}

/**
 * Limits the concurrent unary calls of one connection by the memory that their responses need, estimated from earlier
 * responses. The other calls wait in order.
 */
export class Admission<Call extends Runnable> {
  readonly #waiting = new Set<Call>();
  #running = 0;
  #expectedAnswerBytes = 0;
  /** The size of the responses that are produced but not yet sent. */
  #queuedAnswerBytes = 0;

  admit(call: Call): void {
    if (this.#waiting.size === 0 && this.#hasRoom()) {
      this.#running++;
      call.run();
    } else {
      this.#waiting.add(call);
    }
  }

  /** Removes a waiting call. */
  dismiss(call: Call): void {
    this.#waiting.delete(call);
  }

  settled(answerBytes: number): void {
    this.#running--;
    this.#expectedAnswerBytes += (answerBytes - this.#expectedAnswerBytes) / 16;
    this.#next();
  }

  /** Adjusts the size of the unsent responses. */
  holdAnswer(changeBytes: number): void {
    this.#queuedAnswerBytes += changeBytes;
    if (changeBytes < 0) this.#next();
  }

  /** Starts as many waiting calls as the limits allow. */
  #next(): void {
    for (const call of this.#waiting) {
      if (!this.#hasRoom()) return;
      this.#waiting.delete(call);
      this.#running++;
      call.run();
    }
  }

  clear(): void {
    this.#waiting.clear();
  }

  #hasRoom(): boolean {
    if (this.#running >= GRPC_LIMITS.maxRunningCalls) return false;
    const queuedBytes = this.#queuedAnswerBytes;
    if (queuedBytes >= GRPC_LIMITS.maxAnswerBytes) return false;
    const expectedBytes = queuedBytes + this.#running * this.#expectedAnswerBytes;
    return this.#running < GRPC_LIMITS.minRunningCalls || expectedBytes < GRPC_LIMITS.maxAnswerBytes;
  }
}
