import { builtInResources } from '../../apiserver/store-check/stored-resources.ts';
import type { Kind } from '../../kube-client/kinds.ts';

const BUILT_IN = [...builtInResources().values()].flat();

/** Returns the path below which a store of Keelson, and so an archive, has the objects of a resource. */
export const storagePathOf = ({ group, plural }: Kind): string =>
  BUILT_IN.find((one) => one.group === group && one.plural === plural)?.storagePath ??
  (group === '' ? plural : `${group}/${plural}`);
