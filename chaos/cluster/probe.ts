import { setTimeout as sleep } from 'node:timers/promises';
import { utf8Bytes } from '../../base/bytes.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import type { DoneFault } from './faults/schedule.ts';
import { CLUSTER_LIMITS } from './limits.ts';

/** The longest time around a fault in which no client could write. */
export interface Gap {
  readonly fault: string;
  readonly text: string;
  /** The time of the fault. */
  readonly atMs: number;
  /** The last acknowledgement before the gap. */
  readonly fromMs: number;
  readonly gapMs: number;
}

/** How long gaps were, in milliseconds. */
export interface GapFigures {
  readonly count: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

/** An entry point to the cluster, and a write through it. */
export interface Knock {
  readonly pauseMs: number;
  /** Writes, and reports whether the write was acknowledged in time. */
  write(): Promise<boolean>;
  close(): Promise<void>;
}

/** Returns probes that write a separate key through each member. */
export function memberKnocks(urls: readonly string[], pauseMs: number = CLUSTER_LIMITS.probePauseMs): readonly Knock[] {
  return urls.map((url, member) => {
    const kv = connectKvClient({ endpoints: [url] });
    let count = 0;
    return {
      pauseMs,
      write: () => {
        const put = { ...EMPTY_PUT_REQUEST, key: `probe/${member}`, value: utf8Bytes(String(count++)) };
        return kv.put(put, { timeoutMs: CLUSTER_LIMITS.probeTimeoutMs }).then(
          () => true,
          () => false,
        );
      },
      close: () => kv.close(),
    };
  });
}

/**
 * Writes to every member all the time, with short deadlines, and remembers when any member acknowledged a write. This
 * shows what a client that tries all members could do.
 */
export class Probe {
  /** The times of acknowledgements, in order. */
  readonly #acknowledgedMs: number[] = [];

  async run(knocks: readonly Knock[], until: AbortSignal): Promise<void> {
    await Promise.all(knocks.map((knock) => this.#repeat(knock, until)));
  }

  async #repeat(knock: Knock, until: AbortSignal): Promise<void> {
    while (!until.aborted) {
      if (await knock.write()) this.#acknowledgedMs.push(performance.now());
      await sleep(knock.pauseMs);
    }
    await knock.close();
  }

  /** Returns each fault's longest gap, ignoring gaps that began with the next fault. */
  gaps(faults: readonly DoneFault[], endMs: number): readonly Gap[] {
    return faults.map(({ name, text, atMs }, i) => {
      const { fromMs, gapMs } = longestGap(this.#acknowledgedMs, { fromMs: atMs, untilMs: faults[i + 1]?.atMs, endMs });
      return { fault: name, text, atMs, fromMs, gapMs };
    });
  }
}

/**
 * Returns the longest interval between consecutive `momentsMs` (sorted, up to `endMs`) that ends after `fromMs` and
 * begins clearly before `untilMs`. An interval that begins with the next fault belongs to that one. Its full length
 * counts, including any part outside the range.
 */
export function longestGap(
  momentsMs: readonly number[],
  within: { readonly fromMs: number; readonly untilMs: number | undefined; readonly endMs: number },
): { readonly fromMs: number; readonly gapMs: number } {
  const { fromMs, endMs } = within;
  const latestMs = within.untilMs === undefined ? endMs : within.untilMs - CLUSTER_LIMITS.probeNoiseMs;
  let longest = { fromMs, gapMs: 0 };
  momentsMs.forEach((beforeMs, i) => {
    const afterMs = Math.min(momentsMs[i + 1] ?? endMs, endMs);
    if (afterMs <= fromMs || beforeMs >= latestMs) return;
    if (afterMs - beforeMs > longest.gapMs) longest = { fromMs: beforeMs, gapMs: afterMs - beforeMs };
  });
  return momentsMs.length === 0 ? { fromMs, gapMs: endMs - fromMs } : longest;
}

/** Returns median, 99th percentile (nearest rank) and maximum. */
export function figuresOf(gaps: readonly Gap[]): GapFigures {
  const sorted = gaps.map(({ gapMs }) => gapMs).sort((a, b) => a - b);
  const rank = (share: number): number => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? 0;
  return { count: sorted.length, p50: rank(0.5), p99: rank(0.99), max: rank(1) };
}
