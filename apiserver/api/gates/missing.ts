import type { ResourceDefinition } from '../../registry/definition.ts';
import type { Json, KubeObject } from '../../scheme/json.ts';
import { findFields } from './fields.ts';

/** A behaviour that Kubernetes has by default, and Keelson lacks. */
export interface MissingFeature {
  /** What happens instead. */
  readonly effect: string;
  /** Absent if no object asks for the feature. */
  readonly use?: {
    /** The built-in controller that lacks it. Where Kubernetes' own runs instead, nothing is missing. */
    readonly controller: string;
    readonly kind: string;
    readonly isUsedBy: (object: KubeObject) => boolean;
  };
}

const has =
  (path: string, wanted?: Json) =>
  (object: KubeObject): boolean =>
    findFields(object, path).some(({ value }) => wanted === undefined || value === wanted);

/** The missing features, by their gate if they have one. test/apiserver/release/gate-behavior.ts has all other gates. */
export const MISSING_FEATURES: Readonly<Record<string, MissingFeature>> = {
  AggregatedDiscoveryRemoveBetaType: { effect: 'aggregated discovery is still served as v2beta1 on request' },
  APIServerTracing: { effect: 'requests are not traced' },
  ExternalServiceAccountTokenSigner: { effect: 'tokens are signed only with a key file' },
  NativeHistograms: { effect: 'histograms have fixed buckets only' },
  StructuredAuthenticationConfigurationEgressSelector: { effect: 'an issuer with an egressSelectorType is rejected' },
  UnauthenticatedHTTP2DOSMitigation: { effect: 'the HTTP/2 connection of an anonymous client stays open' },
  UnknownVersionInteroperabilityProxy: { effect: 'during an upgrade, a kind that only other servers have gives 404' },
  VolumeRecycling: {
    effect: 'a released volume with the policy Recycle becomes Failed and keeps its data',
    use: {
      controller: 'persistentvolume-state',
      kind: 'PersistentVolume',
      isUsedBy: has('spec.persistentVolumeReclaimPolicy', 'Recycle'),
    },
  },
};

/** One way in which an object asks for a missing feature. */
export type MissingUse = NonNullable<MissingFeature['use']> & { readonly name: string; readonly text: string };

const USES: readonly MissingUse[] = Object.entries(MISSING_FEATURES).flatMap(([name, { effect, use }]) =>
  use === undefined ? [] : { ...use, name, text: `Keelson lacks the feature ${name}: ${effect}` },
);

/** Returns the missing features that objects of a kind can ask for. */
export const missingUsesOf = ({ builtIn, kind }: ResourceDefinition): readonly MissingUse[] =>
  USES.filter((use) => builtIn && use.kind === kind);

/** Returns a kind that also warns about each write that needs something which one of these controllers lacks. */
export function withMissingWarnings(kind: ResourceDefinition, controllers: readonly string[]): ResourceDefinition {
  const uses = missingUsesOf(kind).filter(({ controller }) => controllers.includes(controller));
  if (uses.length === 0) return kind;
  const { strategy } = kind;
  const warnings: typeof strategy.warnings = (object, old) => [
    ...(strategy.warnings?.(object, old) ?? []),
    ...uses.filter(({ isUsedBy }) => isUsedBy(object)).map(({ text }) => text),
  ];
  return { ...kind, strategy: { ...strategy, warnings } };
}
