import type { ResourceDefinition } from '../registry/definition.ts';
import type { WantedKind } from '../scheme/decode.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { ResourceCall } from './resource-call.ts';

/** The object that a request reads or writes, which is not always the stored one: `/scale` is a Scale. */
export interface ObjectView {
  /** The kind that a body must have. */
  readonly wanted: WantedKind;
  /** Describes the response: its schema and columns. */
  readonly definition: ResourceDefinition;
  readonly read: (stored: KubeObject) => KubeObject;
  /** Returns the object to store when `body` is sent. */
  readonly write: (stored: KubeObject | undefined, body: KubeObject) => KubeObject;
}

/** Returns the view through which a get, update or patch sees the object. */
export function viewOf({ definition, subresource }: Pick<ResourceCall, 'definition' | 'subresource'>): ObjectView {
  if (subresource?.type !== 'view')
    return { wanted: definition, definition, read: (stored) => stored, write: (_stored, body) => body };
  const { view, kind, columns } = subresource;
  const wanted = { ...kind, builtIn: true };
  return {
    wanted,
    definition: { ...definition, ...wanted, columns, storageVersion: kind.version, storageGroup: kind.group },
    read: view.read,
    write: (stored, body) => (stored === undefined ? body : view.write(stored, body)),
  };
}
