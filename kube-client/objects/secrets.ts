import type { StoredObject } from './stored-object.ts';

const MASK = '••••••••';
/** kubectl keeps a copy of the whole applied Secret here. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

type Values = Readonly<Record<string, unknown>>;

export const isSecret = ({ apiVersion, kind }: StoredObject): boolean => apiVersion === 'v1' && kind === 'Secret';

/** Returns a Secret without its values, and other objects as they are. Values that differ from `base` are marked. */
export function masked(object: StoredObject, base?: StoredObject): StoredObject {
  if (!isSecret(object)) return object;
  const data = object['data'] as Values | undefined;
  const annotations = object.metadata['annotations'] as Values | undefined;
  const mask = (values: Values, old: unknown, isHidden: (key: string) => boolean): Values =>
    Object.fromEntries(
      Object.entries(values).map(([key, value]) => {
        const before = old !== undefined && Object.hasOwn(old as Values, key) ? (old as Values)[key] : value;
        return [key, !isHidden(key) ? value : before === value ? MASK : `${MASK} (changed)`];
      }),
    );
  return {
    ...object,
    metadata: {
      ...object.metadata,
      ...(annotations && {
        annotations: mask(annotations, base?.metadata['annotations'], (key) => key === LAST_APPLIED),
      }),
    },
    ...(data && { data: mask(data, base?.['data'], () => true) }),
  };
}
