import { changesBetween } from '../../../kube-client/objects/changes.ts';
import type { Body } from './kinds.ts';
import type { Checkpoint } from './play.ts';

/** Returns one line for each field or object in which the clusters differ. */
export function describeDifference({ own, real }: Checkpoint): readonly string[] {
  const ours = subtract(own, real);
  const lines = subtract(real, own).flatMap((theirs) => {
    const at = ours.findIndex((one) => titleOf(one) === titleOf(theirs));
    if (at < 0) return [`${titleOf(theirs)}: only real`];
    return changesBetween(theirs, ours.splice(at, 1)[0]).map(
      ({ path, before = 'none', after = 'none' }) => `${titleOf(theirs)} ${path}: real ${before}, ours ${after}`,
    );
  });
  return [...new Set([...lines, ...ours.map((one) => `${titleOf(one)}: only ours`)])];
}

const titleOf = ({ kind, metadata }: Body): string => `${kind} ${metadata.name}`;

/** Returns the objects that `others` lacks. Equal ones, such as replicas, count separately. */
function subtract(texts: readonly string[], others: readonly string[]): Body[] {
  const left = [...texts];
  for (const other of others) if (left.includes(other)) left.splice(left.indexOf(other), 1);
  return left.map((text) => JSON.parse(text));
}
