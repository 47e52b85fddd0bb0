import { shell } from '../../base/shell-word.ts';
import { type Entry, type Json, type Path, type Snapshot, titleOf, valueAt } from '../state/entry.ts';
import { comparedPart } from '../state/ignore.ts';
import { generatedPrefix } from '../state/normalize.ts';
import { INIT_LIMITS } from './limits.ts';
import { sortBy } from './project.ts';
import { keysOf } from './values.ts';

/** A step that edits or deletes an object which the program has created. */
export interface Drift {
  readonly verb: 'edit' | 'delete';
  readonly title: string;
  readonly command: string;
  /** Reports whether the program has undone it, given the states before and after the step. */
  readonly isRepaired: (before: Snapshot, after: Snapshot) => boolean;
}

const LIKELIEST_LAST = ['Pod', 'Secret', 'Service', 'ConfigMap', 'DaemonSet', 'StatefulSet', 'Deployment'];
/** No program can restore what these contain. */
const HOLDS_DATA = /^(?:PersistentVolume(?:Claim)?|Namespace|CustomResourceDefinition)$/;

/** Returns the steps for one child of each kind, the likeliest kinds first. */
export function driftsOf(children: Snapshot): readonly (readonly Drift[])[] {
  const usable = children.filter(
    (one) => !HOLDS_DATA.test(one.kind) && generatedPrefix(one) === undefined && comparedPart(one, []) !== undefined,
  );
  return sortBy(usable, ({ kind, name }) => [-LIKELIEST_LAST.indexOf(kind), name.length])
    .filter((one, i, all) => all.findIndex(({ kind }) => kind === one.kind) === i)
    .slice(0, INIT_LIMITS.triedChildren)
    .map(driftsOfChild);
}

function driftsOfChild(child: Entry): readonly Drift[] {
  const { kind, group, namespace, name } = child;
  const target = [`${kind.toLowerCase()}${group && `.${group}`}/${name}`, ...(namespace ? ['-n', namespace] : [])];
  const find = (objects: Snapshot): Entry | undefined => objects.find(({ key }) => key === child.key);
  const deletion: Drift = {
    verb: 'delete',
    title: `Delete the ${titleOf(child)}`,
    command: shell`kubectl delete ${target} --wait=false`,
    isRepaired: (before, after) => (find(after)?.createRevision ?? 0) > (find(before)?.createRevision ?? Infinity),
  };
  const [path, value] = editOf(child) ?? [];
  if (path === undefined) return [deletion];
  const pointer = path.map((key) => `/${key.replaceAll('/', '~1')}`).join('');
  const edit: Drift = {
    verb: 'edit',
    title: `Edit ${path.join('.')} of the ${titleOf(child)}`,
    command: shell`kubectl patch ${target} --type json -p ${JSON.stringify([{ op: 'replace', path: pointer, value }])}`,
    isRepaired: (before, after) => valueAt(find(after)?.body, ...path) === valueAt(find(before)?.body, ...path),
  };
  return [edit, deletion];
}

/** Returns an edit that leaves no trace, however late it is undone. Scaling a StatefulSet would leave a claim. */
function editOf({ kind, body }: Entry): readonly [Path, Json] | undefined {
  const [[key], [label]] = [keysOf(body['data']), keysOf(valueAt(body, 'metadata', 'labels'))];
  if (kind === 'Deployment') return [['spec', 'replicas'], Number(valueAt(body, 'spec', 'replicas')) + 1];
  if (kind === 'Service' && valueAt(body, 'spec', 'ports', '0')) return [['spec', 'ports', '0', 'targetPort'], 9];
  if (kind === 'ConfigMap' && key !== undefined) return [['data', key], 'edited'];
  if (kind === 'Secret' && key !== undefined) return [['data', key], btoa('edited')];
  return label === undefined ? undefined : [['metadata', 'labels', label], 'edited'];
}
