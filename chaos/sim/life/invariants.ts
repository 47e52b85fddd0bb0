/** What must hold at every moment, and only the simulator can see. */

import { pemBlocks } from '../../../base/pem.ts';
import { EXIT } from '../../../config/usage-error.ts';
import { reveal } from '../../../server/master/settings/stored-secrets.ts';
import { BUNDLES } from '../../../server/master/state/keys/authorities.ts';
import { readIntactCopy } from '../../../server/master/state/settings/copy.ts';
import { textIn } from '../../../server/master/state/settings/values.ts';
import type { Box, Result } from '../../life/lab.ts';
import { UNUSABLE } from '../../life/procedures.ts';
import type { ApiObserver, Serving } from './api-server.ts';
import type { BoxObserver } from './box.ts';
import type { Site } from './site.ts';

const SAMPLE = Buffer.from('{"kind":"Secret"}');
/** A master may lose the lock for this long after a fault. */
const CALM_MS = 45_000;

export class Invariants implements BoxObserver {
  /** The last API server of each box. */
  readonly servers = new Map<Box, Serving>();
  readonly #site: Site;
  readonly #restarting = new Set<Box>();

  constructor(site: Site) {
    this.#site = site;
  }

  of(box: Box): ApiObserver {
    let first: string | undefined;
    return {
      // A master that joins or is restored later may have that name too.
      isUnusable: (settings) => {
        const value = settings.get(UNUSABLE.setting);
        first ??= value;
        const isUnusable = value === UNUSABLE.prefix + box.name && value !== first;
        const isFinal = textIn(readIntactCopy(box.paths)?.settings?.values ?? {}, UNUSABLE.setting) === value;
        if (isUnusable && isFinal && isSound(box)) this.#fail(`a setting is final with which ${box.name} cannot start`);
        return isUnusable && !isFinal;
      },
      onListening: (serving) => {
        this.#restarting.delete(box);
        this.servers.set(box, serving);
        this.#checkKeys();
      },
      onStopping: () => {
        const down = [...this.#restarting.add(box)].filter((each) => each.isReady && isSound(each));
        if (down.length > 1 && this.#site.clock.nowMs() > this.#site.disturbedMs + CALM_MS)
          this.#fail(`the API servers of ${down.map(({ name }) => name).join(' and ')} restart at the same time`);
      },
    };
  }

  /** A voter gives up only if the life has done something to it. */
  onExit(box: Box, { code, message, action }: Result): void {
    const { isDamaged, isReplaced, isLeaving } = box.history;
    const isFinal = code === EXIT.corrupt || action === 'rebuild' || (code === EXIT.removed && !isLeaving);
    const isRebuilt = isLeaving && action === 'rebuild';
    if (isFinal && !isDamaged && !isReplaced && !isRebuilt) this.#fail(`${box.name} exits without a cause: ${message}`);
  }

  /** Masters that serve together accept each other's certificates, tokens and ciphertexts. */
  #checkKeys(): void {
    const { otherStoreCa } = this.#site;
    const serving = [...this.servers].filter(([box, { run }]) => !run.isOver && isSound(box));
    const signerOf = (bundle: string): string => pemBlocks(bundle)[0]?.pem ?? '';
    for (const [user, own] of serving)
      for (const [other, { authorities, secrets }] of serving) {
        const rejected: string[] = BUNDLES.filter(
          (name) => !authorities[name].includes(signerOf(own.authorities[name])),
        );
        if (reveal(secrets, own.secrets.toStorage(SAMPLE, ''), '')?.value.equals(SAMPLE) !== true)
          rejected.push('Secrets');
        if (rejected.length > 0) this.#fail(`${other.name} rejects the keys of ${user.name}: ${rejected.join(', ')}`);
      }
    const isLockedOut = ([, { authorities }]: readonly [Box, Serving]): boolean =>
      otherStoreCa?.includes(signerOf(authorities['store-ca.crt'])) === false;
    if (serving.length > 2 && serving.every(isLockedOut)) this.#fail('a rotation has left no API server ready');
  }

  #fail(text: string): void {
    this.#site.world.violations.push(text);
  }
}

const isSound = ({ history }: Box): boolean => !history.isReplaced && !history.isDamaged && !history.isLeaving;
