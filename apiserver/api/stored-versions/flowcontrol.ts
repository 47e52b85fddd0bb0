import type { StoredVersion } from '../../registry/definition.ts';
import type { JsonObject } from '../../scheme/json.ts';
import { int32 } from '../../scheme/shapes.ts';
import {
  type PriorityLevelConfiguration,
  priorityLevelConfiguration,
} from '../flowcontrol/priority-level-configuration.ts';
import { revised } from './revised-shapes.ts';

/** In the beta versions zero shares mean the default, unless a v1beta3 object has this annotation. */
const PRESERVE_ZERO = 'flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares';

export const priorityLevelV1beta3: StoredVersion = {
  schema: revised(priorityLevelConfiguration, 'spec.limited', { nominalConcurrencyShares: int32(1, '') }),
  upgrade(object) {
    const { metadata, spec } = object as PriorityLevelConfiguration;
    if (metadata.annotations?.[PRESERVE_ZERO] === undefined) return object;
    delete metadata.annotations[PRESERVE_ZERO];
    if (spec.limited !== undefined) spec.limited.nominalConcurrencyShares ??= 0;
    return object;
  },
};

/** v1beta1 and v1beta2 have another name for the shares. */
export const priorityLevelV1beta2: StoredVersion = {
  schema: revised(priorityLevelConfiguration, 'spec.limited', {
    nominalConcurrencyShares: undefined,
    assuredConcurrencyShares: int32(1, ''),
  }),
  upgrade(object) {
    const limited = (object as PriorityLevelConfiguration).spec.limited as JsonObject | undefined;
    if (limited === undefined) return object;
    limited['nominalConcurrencyShares'] = limited['assuredConcurrencyShares'] ?? null;
    delete limited['assuredConcurrencyShares'];
    return object;
  },
};
