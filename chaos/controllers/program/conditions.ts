import type { App, Child, Condition } from './objects.ts';
import { created } from './plan.ts';
import { has } from './variant.ts';

/** Returns an App's conditions. Only the process that has created the main child adds those about the way there. */
export function conditionsOf({ status }: App, main: Child | undefined): readonly Condition[] {
  const isOwnWork = created.some(({ metadata }) => metadata.uid === main?.metadata.uid);
  const known = new Map(status?.conditions?.map((one) => [one.type, one.status]));
  if (isOwnWork) known.set('Progressing', 'False').set('ChildProvisioned', 'True');
  if (main !== undefined && (isOwnWork || !has('ready-only-after-create'))) known.set('Ready', 'True');
  return [...known].map(([type, value]) => ({ type, status: value }));
}
