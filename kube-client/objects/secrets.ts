import type { StoredObject } from './stored-object.ts';

/** The one definition of secret values, for forks, history, diffs and the console. */

const MASK = '••••••••';
/** Matches the names of the annotations in which kubectl, kapp, Rancher and OpenShift keep a copy of a Secret. */
const COPIES = /applied|original|token-secret\.value/;
/** Matches a document in JSON or YAML, as other tools write their copies. */
const DOCUMENT = /^\s*(?:\{|\[\s*\{)|\b(?:data|stringData)["']?:\s/;

type Values = Readonly<Record<string, unknown>>;

/** Reports whether an object is Helm's record of a release, which has the release's values and rendered Secrets. */
export function isHelmRecord({ apiVersion, kind, type, metadata }: StoredObject): boolean {
  if (apiVersion !== 'v1' || (kind !== 'Secret' && kind !== 'ConfigMap')) return false;
  const { owner, OWNER, version } = (metadata['labels'] ?? {}) as Values;
  const isLabelled = (owner === 'helm' && version !== undefined) || OWNER === 'TILLER';
  return isLabelled || type === 'helm.sh/release.v1' || String(metadata.name).startsWith('sh.helm.release.v1.');
}

/** Reports whether the values in an object's `data` are secret. */
export const isSecret = (object: StoredObject): boolean =>
  (object.apiVersion === 'v1' && object.kind === 'Secret') || isHelmRecord(object);

/** Reports whether an annotation of such an object may repeat its values. */
export const isCopy = (name: string, text: unknown): boolean => COPIES.test(name) || DOCUMENT.test(String(text));

/** Returns an object without its secret values. Values that differ from `base` are marked. */
export function masked(object: StoredObject, base?: StoredObject): StoredObject {
  if (!isSecret(object)) return object;
  const data = object['data'] as Values | undefined;
  const annotations = object.metadata['annotations'] as Values | undefined;
  const mask = (values: Values, old: unknown, isHidden: (key: string, value: unknown) => boolean): Values =>
    Object.fromEntries(
      Object.entries(values).map(([key, value]) => {
        const before = old !== undefined && Object.hasOwn(old as Values, key) ? (old as Values)[key] : value;
        return [key, !isHidden(key, value) ? value : before === value ? MASK : `${MASK} (changed)`];
      }),
    );
  return {
    ...object,
    metadata: {
      ...object.metadata,
      ...(annotations && {
        annotations: mask(annotations, base?.metadata['annotations'], isCopy),
      }),
    },
    ...(data && { data: mask(data, base?.['data'], () => true) }),
  };
}
