import { type FieldError, fieldInvalid, type GroupResource } from '../../errors.ts';

/** `deployments.apps` → apps, deployments; `secrets` → the core group. */
export function groupResourceOf(name: string): GroupResource {
  const dot = name.indexOf('.');
  return dot < 0 ? { group: '', resource: name } : { group: name.slice(dot + 1), resource: name.slice(0, dot) };
}

/**
 * Returns the errors in the names of one entry. Source: apiserver apis/apiserver/validation/validation_encryption.go.
 */
export function resourceErrors(names: readonly string[], path: string): readonly FieldError[] {
  return [
    ...overlapErrors(names, path),
    ...names.flatMap((name, index) => {
      const why = nameFault(name);
      return why === undefined ? [] : [fieldInvalid(`${path}[${index}]`, name, why)];
    }),
  ];
}

function overlapErrors(names: readonly string[], path: string): readonly FieldError[] {
  const parsed = names.map(groupResourceOf);
  const pairs = parsed.flatMap((one, i) => parsed.filter((_, j) => i !== j).map((other) => [one, other] as const));
  const isSame = (one: GroupResource, other: GroupResource): boolean =>
    one.group === other.group && one.resource === other.resource;
  const isAll = ({ group, resource }: GroupResource): boolean => group === '*' && resource === '*';
  const masks = (one: GroupResource, other: GroupResource): boolean =>
    isAll(one) || (one.group === other.group && (one.resource === '*' || other.resource === '*'));
  const hasSame = pairs.some(([one, other]) => isSame(one, other));
  const hasOverlap = pairs.some(([one, other]) => !isSame(one, other) && masks(one, other));
  const overlap =
    "using overlapping resources such as 'secrets' and '*.' in the same resource list is not allowed as they will be masked";
  return [
    ...(hasSame ? [fieldInvalid(path, names, 'the same resource cannot be specified multiple times')] : []),
    ...(hasOverlap ? [fieldInvalid(path, names, overlap)] : []),
  ];
}

/** Values that belong to no resource which clients see. */
export const INTERNAL: readonly string[] = ['apiserveripinfo', 'serviceipallocations', 'servicenodeportallocations'];

function nameFault(name: string): string | undefined {
  const { group, resource } = groupResourceOf(name);
  if (name.toLowerCase() !== name) return 'resource name should not contain capital letters';
  if (name === '*') return "use '*.' to encrypt all the resources from core API group or *.* to encrypt all resources";
  if (INTERNAL.includes(name)) return 'resources which do not have REST API/s cannot be encrypted';
  if (group === 'events.k8s.io')
    return "'*.events.k8s.io' objects are stored using the 'events' API group in etcd. Use 'events' instead in the config file";
  if (group === 'extensions') return "'extensions' group has been removed and cannot be used for encryption";
  if (group === '*' && resource !== '*') return 'encrypting the same resource across groups is not supported';
  return undefined;
}
