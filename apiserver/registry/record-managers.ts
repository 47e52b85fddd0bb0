import { Pacer } from '../../io/pacer.ts';
import { NO_FIELDS } from '../apply/field-set.ts';
import {
  capUpdaters,
  isSameManager,
  sentManagers,
  setManagers,
  storedManagers,
  writeManagers,
} from '../apply/managers.ts';
import { ItemError } from '../apply/parts.ts';
import { managersAfterScale } from '../apply/scale-managers.ts';
import { trackUpdate } from '../apply/track-update.ts';
import { ApiError } from '../errors.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import type { KubeObject } from '../scheme/json.ts';
import { pacedWithConversions } from '../scheme/remote-conversion.ts';
import type { Steps } from '../scheme/steps.ts';
import { managedView, writerOf } from './managed-fields.ts';
import { metaOf } from './object-meta.ts';
import { managedKindOf, type RegistryParts, subresourceOf, type WriteTarget } from './write-target.ts';

/**
 * The parameter with which an update stores the managers that it sends, even for the fields that it changes. Kubernetes
 * allows the same in two updates, between which a revert could be interrupted.
 */
const KEEP = 'keepManagedFields';

/**
 * Records in metadata.managedFields of `next` which manager owns which fields after this write. Objects are converted
 * to find the effect on managers of other versions. If a webhook fails to convert them, the managers stay as they were:
 * the write itself may not need it. Source: managedfields FieldManager.UpdateNoErrors.
 */
export async function recordManagers(
  parts: RegistryParts,
  target: WriteTarget,
  next: KubeObject,
  old: KubeObject | undefined,
): Promise<void> {
  // An apply has recorded its managers itself.
  if (target.options.isApplied === true) return;
  const metadata = metaOf(next);
  const { managedFields: sent } = metadata;
  try {
    await pacedWithConversions(() => {
      // A second run, after a conversion, starts from the entries that were sent.
      if (sent !== undefined) metadata.managedFields = sent;
      return record(parts, target, next, old);
    }, new Pacer(parts.clock));
  } catch (error) {
    if (!(error instanceof ApiError) || old === undefined) throw error;
    setManagers(next, storedManagers(old));
  }
}

function* record(
  parts: RegistryParts,
  target: WriteTarget,
  next: KubeObject,
  old: KubeObject | undefined,
): Steps<void> {
  const { definition, options } = target;
  const subresource = subresourceOf(target);
  const kind = managedKindOf(parts, definition, subresource);
  const writer = writerOf(options, parts.clock.wallMs());
  if (subresource?.type === 'view' && old !== undefined) {
    const shown = subresource.view.read(next);
    yield* trackUpdate(kind, managedView(definition, subresource).read(old), shown, writer);
    const managers = [storedManagers(old), storedManagers(shown)] as const;
    const replicasAt = subresource.replicasAt ?? 'spec.replicas';
    setManagers(next, managersAfterScale(...managers, replicasAt, apiVersionOf(definition)));
    return;
  }
  const isRevert = old !== undefined && subresource === undefined && options.context?.query.get(KEEP) === 'true';
  const given = (isRevert && sentManagers(next)) || [];
  if (given.length > 0) {
    // The writer's entry has no fields, and so lasts only until the next change. It names the writer in the history.
    const own = { ...writer, operation: 'Update', apiVersion: kind.apiVersion, subresource: '' } as const;
    const fields = given.find((one) => isSameManager(one, own))?.fields ?? NO_FIELDS;
    yield* writeManagers(next, [...capUpdaters(given.filter((one) => !isSameManager(one, own))), { ...own, fields }]);
    return;
  }
  try {
    yield* trackUpdate(kind, old, next, writer);
  } catch (error) {
    if (!(error instanceof ItemError)) throw error;
    // A write with indistinguishable list items changes no managers. Validation decides whether it is stored.
    setManagers(next, old === undefined ? [] : storedManagers(old));
  }
}
