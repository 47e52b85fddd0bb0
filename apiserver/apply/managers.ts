import { isArray, isObject, type JsonObject, type KubeObject, textAt } from '../scheme/json.ts';
import { finish, type Steps } from '../scheme/steps.ts';
import { limitWork, WorkExceeded } from '../scheme/work.ts';
import { type FieldSet, isEmpty, NO_FIELDS, readFieldSet, unionOf } from './field-set.ts';
import { storedSet } from './stored-set.ts';

/** One entry of metadata.managedFields. */
export interface Manager {
  readonly manager: string;
  readonly operation: 'Apply' | 'Update';
  /** The version in which the fields were set. */
  readonly apiVersion: string;
  /** '' is the main resource. */
  readonly subresource: string;
  readonly time: string | undefined;
  readonly fields: FieldSet;
  /** The stored entry, if nothing has changed since it was read. */
  readonly entry?: JsonObject;
}

export type ManagerId = Pick<Manager, 'manager' | 'operation' | 'apiVersion' | 'subresource'>;

/**
 * Reports whether two entries belong to the same manager. An applier is the same in every version. Source:
 * managedfields BuildManagerIdentifier.
 */
export const isSameManager = (a: ManagerId, b: ManagerId): boolean =>
  a.manager === b.manager &&
  a.operation === b.operation &&
  a.subresource === b.subresource &&
  (a.operation === 'Apply' || a.apiVersion === b.apiVersion);

/** Returns a key that is equal for entries of the same manager. */
export const managerKey = ({ manager, operation, subresource, apiVersion }: ManagerId): string =>
  JSON.stringify([manager, operation, subresource, operation === 'Apply' ? '' : apiVersion]);

/** Returns the managers in the metadata of a stored object. Their sets are in their one form already. */
export function storedManagers(object: KubeObject): readonly Manager[] {
  const managers = entriesOf(object).map((entry) => managerOf(entry, (entry['fieldsV1'] ?? NO_FIELDS) as FieldSet));
  // A write to a Scale can leave a second entry of a manager, without a time. As in Kubernetes, the last one counts.
  if (managers.every(({ time }) => time !== undefined)) return managers;
  return [...new Map(managers.map((manager) => [managerKey(manager), manager])).values()];
}

/**
 * Parses the managers that a client sent. Returns undefined if they are invalid or too much work. Source: managedfields
 * DecodeManagedFields.
 */
export function sentManagers(object: KubeObject): readonly Manager[] | undefined {
  try {
    return limitWork(() => readManagers(object));
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof WorkExceeded) return undefined;
    throw error;
  }
}

function readManagers(object: KubeObject): readonly Manager[] | undefined {
  const managers = new Map<string, Manager>();
  for (const entry of entriesOf(object)) {
    const { operation, fieldsType, apiVersion } = entry;
    const isReadable = (operation === 'Apply' || operation === 'Update') && fieldsType === 'FieldsV1' && apiVersion;
    if (!isReadable) return undefined;
    const { entry: _, ...manager } = managerOf(entry, readFieldSet(entry['fieldsV1']));
    managers.set(managerKey(manager), manager);
  }
  return [...managers.values()];
}

function entriesOf(object: KubeObject): readonly JsonObject[] {
  const entries = object.metadata?.managedFields;
  return isArray(entries) ? entries.filter(isObject) : [];
}

const managerOf = (entry: JsonObject, fields: FieldSet): Manager => ({
  manager: textAt(entry, 'manager'),
  operation: entry['operation'] === 'Apply' ? 'Apply' : 'Update',
  apiVersion: textAt(entry, 'apiVersion'),
  subresource: textAt(entry, 'subresource'),
  time: textAt(entry, 'time') || undefined,
  fields,
  entry,
});

/**
 * Writes the managers to an object's metadata: appliers first, then by time and name. Without managers, the field is
 * removed.
 */
export function* writeManagers(object: KubeObject, managers: readonly Manager[]): Steps<void> {
  const entries: JsonObject[] = [];
  for (const manager of [...managers].sort(inOrder)) entries.push(manager.entry ?? (yield* entryOf(manager)));
  const metadata = (object.metadata ??= {});
  if (entries.length === 0) delete metadata.managedFields;
  else metadata.managedFields = entries;
}

/** Like `writeManagers`, for managers whose sets are small or already stored. */
export const setManagers = (object: KubeObject, managers: readonly Manager[]): void =>
  finish(writeManagers(object, managers));

const inOrder = (a: Manager, b: Manager): number =>
  compareTexts(a.operation, b.operation) ||
  compareTexts(a.time ?? '', b.time ?? '') ||
  compareTexts(a.manager, b.manager) ||
  compareTexts(a.apiVersion, b.apiVersion) ||
  compareTexts(a.subresource, b.subresource);

const compareTexts = (a: string, b: string): number => (a === b ? 0 : a < b ? -1 : 1);

/** Returns an entry with its fields in the order of kube-apiserver's encoder. */
function* entryOf({ manager, operation, apiVersion, time, subresource, fields }: Manager): Steps<JsonObject> {
  return {
    ...(manager === '' ? {} : { manager }),
    operation,
    apiVersion,
    ...(time === undefined ? {} : { time }),
    fieldsType: 'FieldsV1',
    fieldsV1: yield* storedSet(fields, `${manager} ${apiVersion} ${subresource}`),
    ...(subresource === '' ? {} : { subresource }),
  };
}

/** Returns the manager with other fields. */
export const withFields = ({ entry: _, ...manager }: Manager, fields: FieldSet): Manager => ({ ...manager, fields });

/** Returns the managers with `manager` added or replaced. A manager without fields is removed. */
export function withManager(managers: readonly Manager[], manager: Manager): readonly Manager[] {
  const others = managers.filter((other) => !isSameManager(other, manager));
  return isEmpty(manager.fields) ? others : [...others, manager];
}

/** Source: managedfields capManagersManager. */
const MAX_UPDATERS = 10;
const ANCIENT = 'ancient-changes';

/** Holds the number of managers by update to a limit: the oldest of a version are put together. */
export function capUpdaters(managers: readonly Manager[]): readonly Manager[] {
  const updaters = managers.filter(({ operation }) => operation === 'Update').sort(byAge);
  if (updaters.length <= MAX_UPDATERS) return managers;
  const result = new Set(managers);
  const ancient = (apiVersion: string): ManagerId => ({
    manager: ANCIENT,
    operation: 'Update',
    apiVersion,
    subresource: '',
  });
  const earlier = new Map(
    updaters.filter((one) => isSameManager(one, ancient(one.apiVersion))).map((one) => [one.apiVersion, one]),
  );
  const buckets = new Map<string, Manager[]>();
  let excess = updaters.length - MAX_UPDATERS;
  for (const manager of updaters) {
    if (excess === 0) break;
    const bucket = buckets.get(manager.apiVersion);
    if (bucket === undefined) buckets.set(manager.apiVersion, [manager]);
    else {
      bucket.push(manager);
      excess--;
    }
  }
  for (const [apiVersion, bucket] of buckets) {
    if (bucket.length < 2) continue;
    const merged = [...new Set([...bucket, earlier.get(apiVersion)])].filter((one) => one !== undefined);
    for (const manager of merged) result.delete(manager);
    result.add({
      ...ancient(apiVersion),
      time: bucket.at(-1)?.time,
      fields: unionOf(merged.map(({ fields }) => fields)),
    });
  }
  return [...result];
}

const byAge = (a: Manager, b: Manager): number =>
  compareTexts(a.time ?? '', b.time ?? '') || compareTexts(a.manager, b.manager);
