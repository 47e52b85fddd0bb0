import type { ResourceDefinition } from '../registry/definition.ts';
import { type Features, isAvailable } from '../scheme/features.ts';
import type { Release } from '../scheme/releases.ts';
import { asV1beta1 } from './old-versions.ts';

interface Life {
  readonly deprecated: Release;
  readonly removed: string;
  /** The last release that has it, if Keelson has a later one. */
  readonly until?: Release;
  /** Whether the warning recommends v1. */
  readonly namesSuccessor?: boolean;
}

const POLICIES: Life = { deprecated: '1.37', removed: '1.40', namesSuccessor: true };
const UNTIL_1_36: Life = { deprecated: '1.34', removed: '1.37', until: '1.36' };

/** The kinds whose v1beta1 has the fields of v1. Source: Kubernetes zz_generated.prerelease-lifecycle.go. */
const LIVES: Readonly<Record<string, Life>> = {
  IPAddress: UNTIL_1_36,
  MutatingAdmissionPolicy: POLICIES,
  MutatingAdmissionPolicyBinding: POLICIES,
  ServiceCIDR: UNTIL_1_36,
  VolumeAttributesClass: { ...UNTIL_1_36, namesSuccessor: true },
};

/** Returns the beta versions of stable kinds that `--runtime-config` can enable in a release: views of the v1 objects. */
export const betaVersions = (
  stable: readonly ResourceDefinition[],
  features: Features,
): readonly ResourceDefinition[] =>
  stable.flatMap((definition) => {
    const { group, kind, availability = {} } = definition;
    const life = LIVES[kind];
    if (life === undefined || !isAvailable(features, life) || !isAvailable(features, availability)) return [];
    const view = asV1beta1(definition.variantFor?.(features) ?? definition);
    if (!isAvailable(features, { since: life.deprecated })) return view;
    const warning = `${group}/v1beta1 ${kind} is deprecated in v${life.deprecated}+, unavailable in v${life.removed}+`;
    return { ...view, deprecationWarning: life.namesSuccessor ? `${warning}; use ${group}/v1 ${kind}` : warning };
  });
