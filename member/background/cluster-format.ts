import type { MemberId } from '../../base/brand.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import type { Machine } from '../../storage/machine/machine.ts';

export interface ClusterFormatOptions {
  /** The newest command format that this member understands. */
  readonly format: number;
  readonly machine: () => Machine;
  readonly isLeader: () => boolean;
  readonly others: () => readonly { readonly ID: MemberId }[];
  readonly propose: (body: CommandBody) => Promise<unknown>;
}

/**
 * Raises the cluster's command format to the newest that all members understand, so that two versions can run side by
 * side. The leader polls all members, including learners, and proposes the minimum once all have responded. From then
 * on, a member with an older format is rejected (`peers/hello.ts`). The format never decreases.
 */
export class ClusterFormat {
  readonly #options: ClusterFormatOptions;
  readonly #known = new Map<bigint, number>();
  #raising: Promise<unknown> | undefined;

  constructor(options: ClusterFormatOptions) {
    this.#options = options;
  }

  /** Records the format that a member reported. */
  heard(member: bigint, status: { readonly commandFormat: number }): void {
    this.#known.set(member, status.commandFormat);
  }

  /** Forgets the format of an unreachable member, which may come back with another version. */
  lost(member: bigint): void {
    this.#known.delete(member);
  }

  tick(): void {
    const { format, machine, isLeader, others, propose } = this.#options;
    const present = machine().clusterFormat;
    if (!isLeader() || this.#raising !== undefined || present >= format) return;
    const common = others().reduce((least, { ID }) => Math.min(least, this.#known.get(ID) ?? 0), format);
    if (common <= present) return;
    this.#raising = propose({ case: 'clusterFormat', clusterFormat: { format: common } })
      .catch(() => undefined) // retried on the next tick
      .finally(() => {
        this.#raising = undefined;
      });
  }
}
