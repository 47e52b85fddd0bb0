import type { Random } from '../../../base/random.ts';
import { sleep } from '../../../io/timers.ts';
import type { Pod } from '../../api/core/pod.ts';
import type { Container } from '../../api/core/pod-spec/containers.ts';
import type { PodSpec } from '../../api/core/pod-spec/pod-spec.ts';
import type { Volume } from '../../api/core/pod-spec/volumes.ts';
import { MIRROR_ANNOTATION, secretsOfPod } from '../../authz/node/references.ts';
import { generateName } from '../../registry/generate-name.ts';
import { isAmong } from '../../scheme/lists.ts';
import { changeOf, createdPod } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/** The parts of a ServiceAccount that this plug-in reads. */
interface ServiceAccount {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly automountServiceAccountToken?: boolean;
  readonly secrets?: readonly { readonly name?: string }[];
  readonly imagePullSecrets?: readonly { readonly name?: string }[];
}

const VOLUME = 'kube-api-access-';
const MOUNT_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';
const ENFORCE_SECRETS = 'kubernetes.io/enforce-mountable-secrets';
/** Slightly over an hour. Kubelets renew the token long before it expires. */
const TOKEN_SECONDS = 3607;

/**
 * Gives every Pod an identity: the account `default` if it names none, a mounted token for the account, and the
 * account's image pull secrets. Source: plugin/pkg/admission/serviceaccount.
 */
export function serviceAccount({
  objects,
  clock,
  random,
}: Pick<AdmissionServices, 'objects' | 'clock' | 'random'>): AdmissionPlugin {
  const accountOf = async (
    request: AdmissionRequest,
    { serviceAccountName = '' }: PodSpec,
  ): Promise<ServiceAccount> => {
    const { namespace } = request;
    const account = await findPatiently({ objects, clock }, request, serviceAccountName);
    if (account !== undefined) return account;
    const missing = `serviceaccount ${JSON.stringify(serviceAccountName)} not found`;
    throw refused(request, `error looking up service account ${namespace}/${serviceAccountName}: ${missing}`);
  };
  const validate = async (request: AdmissionRequest): Promise<void> => {
    const pod = createdPod(request) ?? changeOf<Pod>(request, 'pods', ['ephemeralcontainers'])?.object;
    if (pod === undefined) return;
    const isNew = request.operation === 'CREATE';
    if (isNew && isMirror(pod)) {
      const why = mirrorError(pod);
      if (why !== undefined) throw refused(request, why);
      return;
    }
    if (!pod.spec.serviceAccountName) {
      const name = `${request.namespace}/${pod.metadata.name ?? ''}`;
      throw refused(request, `no service account specified for pod ${name}`);
    }
    const account = await accountOf(request, pod.spec);
    if (!isTrue(account.metadata.annotations?.[ENFORCE_SECRETS])) return;
    const why = secretError(pod.spec, account, isNew);
    if (why !== undefined) throw refused(request, why);
  };
  return {
    name: 'ServiceAccount',
    endpoints: ['pods', 'pods/ephemeralcontainers'],
    async mutate(request) {
      const pod = createdPod(request);
      if (pod === undefined) return;
      if (!isMirror(pod)) {
        const { spec } = pod;
        spec.serviceAccountName ||= 'default';
        spec.serviceAccount = spec.serviceAccountName;
        const { automountServiceAccountToken, imagePullSecrets } = await accountOf(request, spec);
        if (spec.automountServiceAccountToken ?? automountServiceAccountToken ?? true) mountToken(spec, random);
        if ((spec.imagePullSecrets ?? []).length === 0 && imagePullSecrets !== undefined)
          spec.imagePullSecrets = imagePullSecrets.map(({ name = '' }) => ({ name }));
      }
      await validate(request);
    },
    validate,
  };
}

const isMirror = ({ metadata }: Pod): boolean => metadata.annotations?.[MIRROR_ANNOTATION] !== undefined;
const isTrue = (text: string | undefined): boolean => ['1', 't', 'T', 'true', 'TRUE', 'True'].includes(text ?? '');

const RETRIES = { attempts: 10, pauseMs: 150 };

/** A controller creates the account `default` after its namespace, so a Pod that arrives earlier waits for it. */
async function findPatiently(
  { objects, clock }: Pick<AdmissionServices, 'objects' | 'clock'>,
  { namespace, context }: AdmissionRequest,
  name: string,
): Promise<ServiceAccount | undefined> {
  for (let attempt = 1; ; attempt++) {
    const account = await objects.find<ServiceAccount>('serviceaccounts', namespace, name, context);
    if (account !== undefined || name !== 'default' || attempt === RETRIES.attempts) return account;
    await sleep(clock, RETRIES.pauseMs);
  }
}

/** Mounts the token, the CA and the namespace name in every container that has no mount at that path. */
function mountToken(spec: PodSpec, random: Random): void {
  const existing = spec.volumes?.find(({ name }) => name.startsWith(VOLUME))?.name;
  const name = existing ?? generateName(VOLUME, random);
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])].filter(
    ({ volumeMounts = [] }) => !volumeMounts.some(({ mountPath }) => mountPath === MOUNT_PATH),
  );
  for (const container of containers)
    container.volumeMounts = [...(container.volumeMounts ?? []), { name, readOnly: true, mountPath: MOUNT_PATH }];
  if (existing === undefined && containers.length > 0) spec.volumes = [...(spec.volumes ?? []), tokenVolume(name)];
}

const tokenVolume = (name: string): Volume => ({
  name,
  projected: {
    sources: [
      { serviceAccountToken: { expirationSeconds: TOKEN_SECONDS, path: 'token' } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      {
        downwardAPI: {
          items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }],
        },
      },
    ],
    defaultMode: 0o644,
  },
});

/** Kubelets create mirror Pods for containers that run already: nothing can be given to these any more. */
function mirrorError(pod: Pod): string | undefined {
  const { serviceAccountName, volumes = [] } = pod.spec;
  if (serviceAccountName) return 'a mirror pod may not reference service accounts';
  if (secretsOfPod(pod).length > 0) return 'a mirror pod may not reference secrets';
  return volumes.some(({ projected }) => projected?.sources?.some((source) => source.serviceAccountToken))
    ? 'a mirror pod may not use ServiceAccountToken volume projections'
    : undefined;
}

/** Returns the Secrets that a container's environment refers to, each with its label for messages. */
const secretsOf = ({ env = [], envFrom = [] }: Container): readonly (readonly [string, secret: string])[] => [
  ...env.flatMap(({ name, valueFrom }) => {
    const secret = valueFrom?.secretKeyRef;
    return secret === undefined ? [] : [[`envVar ${name}`, secret.name ?? ''] as const];
  }),
  ...envFrom.flatMap(({ secretRef }) => (secretRef === undefined ? [] : [['envFrom', secretRef.name ?? ''] as const])),
];

/** Enforces the annotation by which an account limits its Pods to the secrets that it lists. */
function secretError(spec: PodSpec, account: ServiceAccount, isNew: boolean): string | undefined {
  const { name } = account.metadata;
  const allowed = (account.secrets ?? []).map((secret) => secret.name);
  const why = `is not allowed because service account ${name} does not reference that`;
  if (isNew) {
    const volume = spec.volumes?.find(({ secret }) => secret && !isAmong(allowed, secret.secretName));
    if (volume !== undefined) return `volume with secret.secretName="${volume.secret?.secretName ?? ''}" ${why} secret`;
  }
  const kinds = isNew
    ? ([
        ['init container', spec.initContainers],
        ['container', spec.containers],
      ] as const)
    : ([['ephemeral container', spec.ephemeralContainers]] as const);
  for (const [kind, containers] of kinds) {
    for (const container of containers ?? []) {
      const wrong = secretsOf(container).find(([, secret]) => !isAmong(allowed, secret));
      if (wrong !== undefined)
        return `${kind} ${container.name} with ${wrong[0]} referencing secret.secretName="${wrong[1]}" ${why} secret`;
    }
  }
  const pulls = (account.imagePullSecrets ?? []).map((secret) => secret.name);
  const wrong = isNew ? (spec.imagePullSecrets ?? []).findIndex((secret) => !isAmong(pulls, secret.name)) : -1;
  if (wrong < 0) return undefined;
  return `imagePullSecrets[${wrong}].name="${spec.imagePullSecrets?.[wrong]?.name ?? ''}" ${why} imagePullSecret`;
}
