import type { Logger } from '../../io/interfaces.ts';
import { type Lease, lease as leaseShape } from '../api/coordination/lease.ts';
import { isNotFound, unless } from '../controller-api/calls.ts';
import { programOf } from '../controller-api/programs.ts';
import type { ControllerRecord, Tools } from '../controller-api/record.ts';
import { type Key, relatedByName } from '../controller-api/watches.ts';
import { type Claim, claimOf, LEASE_NAMESPACE } from './stand-in.ts';

/** A program for which controllers are paused, and the identity in its lease. */
export interface Pause {
  readonly program: string;
  readonly holder: string;
}

const PARTIAL =
  'if it runs only some controllers or profiles, give it another --leader-elect-resource-name; see docs/operating/configuration.md#controllers-and-the-scheduler';

/** Logs and lists the pauses of `stand-in.ts`, once for all controllers. The leader runs `record`. */
export class Pauses {
  readonly record: ControllerRecord;
  readonly #logger: Logger;
  /** By program. */
  readonly #claims = new Map<string, Claim & { readonly endsAtMs: number }>();

  constructor(controllers: readonly string[], logger: Logger) {
    const programs = new Set<string>(controllers.map(programOf));
    const keysOf = ({ namespace, name }: Key): readonly Key[] =>
      namespace === LEASE_NAMESPACE && programs.has(name) ? [{ namespace, name }] : [];
    this.#logger = logger;
    this.record = {
      name: 'pauses',
      watches: programs.size === 0 ? [] : [relatedByName(leaseShape, keysOf)],
      begin: () => this.#claims.clear(),
      reconcile: ({ name }, tools) => this.#follow(name, tools),
    };
  }

  get current(): readonly Pause[] {
    return [...this.#claims].map(([program, { holder }]) => ({ program, holder }));
  }

  async #follow(program: string, tools: Tools): Promise<void> {
    const lease = tools.get(leaseShape, LEASE_NAMESPACE, program);
    const claim = claimOf(lease);
    const known = this.#claims.get(program);
    const nowMs = tools.clock.nowMs();
    if (lease === undefined || claim === undefined) return this.#end(program);
    const endsAtMs = known?.renewal === claim.renewal ? known.endsAtMs : nowMs + claim.durationMs;
    if (endsAtMs <= nowMs) {
      await release(tools, lease, claim);
      return this.#end(program);
    }
    if (known === undefined)
      this.#logger.warn(
        { holder: claim.holder, hint: PARTIAL },
        `${program} holds its lease; pausing the controllers that it replaces`,
      );
    this.#claims.set(program, { ...claim, endsAtMs });
    tools.again(endsAtMs - nowMs);
  }

  #end(program: string): void {
    if (this.#claims.delete(program))
      this.#logger.info({}, `${program} no longer holds its lease; resuming the controllers that it replaced`);
  }
}

/** Clears the holder of an expired lease. Every later leader would otherwise wait for it to expire again. */
async function release(tools: Tools, lease: Lease, expired: Claim): Promise<void> {
  // A lease that is longer than we honor is still valid for the program's own standbys.
  if ((lease.spec.leaseDurationSeconds ?? 0) * 1000 > expired.durationMs) return;
  const clear = (draft: Lease): void => {
    if (claimOf(draft)?.renewal === expired.renewal) draft.spec.holderIdentity = '';
  };
  await unless(tools.update(leaseShape, lease, clear), isNotFound);
}
