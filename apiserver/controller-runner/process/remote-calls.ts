import { same } from '../../api/meta/rules.ts';
import { conflict } from '../../errors.ts';
import { REGISTRY_LIMITS } from '../../registry/limits.ts';
import { copyJson } from '../../scheme/defaults.ts';
import type { JsonObject, KubeObject } from '../../scheme/json.ts';
import type { ObjectCalls, ObjectName } from '../object-calls.ts';
import type { CallHost, Edit } from './protocol.ts';

/**
 * Returns the calls of controllers in the guest. A `change` cannot be sent, so it is applied here, first to the
 * mirrored object and then to each newer version that the host reports.
 */
export function remoteCalls(call: CallHost, mirrored: (object: ObjectName) => KubeObject | undefined): ObjectCalls {
  return {
    live: (object) => call('live', object),
    create: (creation) => call('create', creation),
    apply: (write) => call('apply', write),
    bind: (write) => call('bind', write),
    remove: (write) => call('remove', write),
    async update(write, change) {
      const cached = mirrored(write);
      let edit = cached !== undefined && cached.metadata?.uid === write.uid ? tryEdit(cached, change) : undefined;
      for (let attempt = 0; attempt < REGISTRY_LIMITS.updateAttempts; attempt++) {
        const { isWritten, object } = await call('edit', { ...write, edit });
        if (isWritten) return object;
        edit = editOf(object, change);
      }
      const { group, plural } = write.resource;
      throw conflict({ group, resource: plural }, write.name, 'the object keeps being modified');
    },
  };
}

/** The mirrored object may be stale, so only a failure on the stored one counts. */
function tryEdit(cached: KubeObject, change: (draft: KubeObject) => void): Edit | undefined {
  try {
    return editOf(cached, change);
  } catch {
    return undefined;
  }
}

function editOf(base: KubeObject, change: (draft: KubeObject) => void): Edit {
  const draft = copyJson(base);
  change(draft);
  const replaced: JsonObject = {};
  for (const [field, value] of Object.entries(draft))
    if (value !== undefined && !same(value, base[field])) replaced[field] = value;
  const removed = Object.keys(base).filter((field) => draft[field] === undefined);
  return { resourceVersion: base.metadata?.resourceVersion ?? '', replaced, removed };
}
