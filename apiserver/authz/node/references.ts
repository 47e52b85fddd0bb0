import type { PersistentVolume } from '../../api/core/persistent-volume.ts';
import type { Pod } from '../../api/core/pod.ts';
import type { Volume } from '../../api/core/pod-spec/volumes.ts';

/** `secrets default/password`: an object that something refers to. Objects in no namespace have no slash. */
export const referenceTo = (resource: string, namespace: string, name: string): string =>
  `${resource} ${namespace === '' ? '' : `${namespace}/`}${name}`;

/** Marks a mirror Pod, which a node creates to represent a static Pod. */
export const MIRROR_ANNOTATION = 'kubernetes.io/config.mirror';

/**
 * Returns the objects that the node of a Pod may read because of the Pod. A mirror Pod, which the node itself creates,
 * gives it none. Source: plugin/pkg/auth/authorizer/node Graph.AddPod.
 */
export function referencesOfPod(pod: Pod): readonly string[] {
  const { metadata, spec } = pod;
  if (metadata.annotations?.[MIRROR_ANNOTATION] !== undefined) return [];
  const named = {
    secrets: secretsOfPod(pod),
    configmaps: configMapsOfPod(pod),
    persistentvolumeclaims: present((spec.volumes ?? []).map((volume) => claimNameOf(pod, volume))),
    serviceaccounts: present([spec.serviceAccountName]),
    resourceclaims: resourceClaimsOfPod(pod),
  };
  const references = Object.entries(named).flatMap(([resource, names]) =>
    names.map((name) => referenceTo(resource, metadata.namespace ?? '', name)),
  );
  return [...new Set(references)];
}

/** Returns the names of the Secrets that a Pod refers to. */
export function secretsOfPod(pod: Pod): readonly string[] {
  const { variables, environments, volumes, projections } = partsOf(pod);
  return present([
    ...(pod.spec.imagePullSecrets ?? []).map(({ name }) => name),
    ...variables.map(({ valueFrom }) => valueFrom?.secretKeyRef?.name),
    ...environments.map(({ secretRef }) => secretRef?.name),
    ...volumes.flatMap(secretsOf),
    ...projections.map(({ secret }) => secret?.name),
  ]);
}

/** Returns the names of the ConfigMaps that a Pod refers to. */
export function configMapsOfPod(pod: Pod): readonly string[] {
  const { variables, environments, volumes, projections } = partsOf(pod);
  return present([
    ...variables.map(({ valueFrom }) => valueFrom?.configMapKeyRef?.name),
    ...environments.map(({ configMapRef }) => configMapRef?.name),
    ...volumes.map(({ configMap }) => configMap?.name),
    ...projections.map(({ configMap }) => configMap?.name),
  ]);
}

/** Returns the PersistentVolumeClaim of a volume. That of an ephemeral volume is named after the Pod and the volume. */
export const claimNameOf = ({ metadata }: Pod, volume: Volume): string | undefined =>
  volume.ephemeral === undefined ? volume.persistentVolumeClaim?.claimName : `${metadata.name}-${volume.name}`;

/** The status names the claims that were created from templates; it counts only where the spec has a template. */
function resourceClaimsOfPod({ spec, status }: Pod): readonly string[] {
  const created = new Map((status.resourceClaimStatuses ?? []).map((one) => [one.name, one.resourceClaimName]));
  return present([
    ...(spec.resourceClaims ?? []).map(({ name, resourceClaimName }) => resourceClaimName ?? created.get(name)),
    status.extendedResourceClaimStatus?.resourceClaimName,
  ]);
}

function partsOf({ spec }: Pod) {
  const { volumes = [] } = spec;
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? []), ...(spec.ephemeralContainers ?? [])];
  return {
    volumes,
    projections: volumes.flatMap(({ projected }) => projected?.sources ?? []),
    variables: containers.flatMap(({ env = [] }) => env),
    environments: containers.flatMap(({ envFrom = [] }) => envFrom),
  };
}

const present = (names: readonly (string | undefined)[]): readonly string[] => names.flatMap((name) => name || []);

/** Returns the secrets of the Pod's namespace that a volume names. Source: pkg/api/v1/pod VisitPodSecretNames. */
const secretsOf = ({ secret, azureFile, csi, ...volume }: Volume): readonly (string | undefined)[] => [
  secret?.secretName,
  azureFile?.secretName,
  csi?.nodePublishSecretRef?.name,
  volume.cephfs?.secretRef?.name,
  volume.cinder?.secretRef?.name,
  volume.flexVolume?.secretRef?.name,
  volume.iscsi?.secretRef?.name,
  volume.rbd?.secretRef?.name,
  volume.scaleIO?.secretRef?.name,
  volume.storageos?.secretRef?.name,
];

/**
 * Returns the claim that a PersistentVolume is bound to, and the secrets that a node needs to mount it. Without a claim
 * no node needs it. Source: Graph.AddPV, pkg/api/v1/persistentvolume VisitPVSecretNames.
 */
export function referencesOfVolume({
  spec,
}: PersistentVolume): { readonly claim: string; readonly secrets: readonly string[] } | undefined {
  const { azureFile, csi } = spec;
  const { namespace: home = '', name: claim = '' } = spec.claimRef ?? {};
  if (claim === '') return undefined;
  // These are in the claim's namespace unless they name another one.
  const near = [spec.cephfs, spec.flexVolume, spec.iscsi, spec.rbd, spec.scaleIO].map((source) => source?.secretRef);
  const far = [
    spec.cinder?.secretRef,
    spec.storageos?.secretRef,
    csi?.nodePublishSecretRef,
    csi?.nodeStageSecretRef,
    csi?.nodeExpandSecretRef,
  ];
  const secrets = [
    { name: azureFile?.secretName, namespace: azureFile?.secretNamespace || home },
    ...near.map((secret) => ({ name: secret?.name, namespace: secret?.namespace || home })),
    ...far.map((secret) => ({ name: secret?.name, namespace: secret?.namespace })),
  ];
  return {
    claim: referenceTo('persistentvolumeclaims', home, claim),
    secrets: secrets.flatMap(({ name, namespace }) =>
      name && namespace ? [referenceTo('secrets', namespace, name)] : [],
    ),
  };
}
