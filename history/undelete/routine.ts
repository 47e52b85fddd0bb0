import type { KubeObject } from '../../apiserver/scheme/json.ts';
import type { Located } from '../objects.ts';
import { isHelmCleanup } from './helm.ts';
import { hasController } from './item.ts';

/**
 * Reports whether controllers delete such an object in the ordinary course, or create it again at once. The store does
 * not record who deleted an object, so this judges by its state before the deletion began.
 */
export function isRoutine(place: Located, object: KubeObject): boolean {
  return (
    hasController(object) || isHelmCleanup(place, object) || place.definition.undelete?.isRoutine?.(object) === true
  );
}
