import { shell } from '../../base/shell-word.ts';
import { groupOf, nameOf, namespaceOf, ofKind, targetsOf } from '../pod/manifests.ts';
import { type JsonObject, objectsAt, textAt } from '../state/entry.ts';
import type { Drift } from './children.ts';
import { INIT_LIMITS } from './limits.ts';
import type { Project, Sample } from './project.ts';
import { patchBetween } from './values.ts';
import { describeVariation, RANKS, type Variation, varied } from './variations.ts';

/** A sample, and what the program needs to act on it. */
export interface Environment {
  readonly project: Project;
  readonly sample: Sample;
  /** Samples of other kinds, which are created first. */
  readonly companions: readonly Sample[];
  readonly setup: readonly string[];
  readonly isUnready: boolean;
  /** The script for `pods/exec`, or empty. */
  readonly exec: string;
}

/** How a workload uses a variation. */
export interface Use {
  readonly variation: Variation;
  /**
   * `initial` sets it whenever the sample is created, and `recreate` creates the sample once more with it. `revert` sets
   * and reverts it. `repeat` sets it again after that, so that a stale list shows a state that asks for deletions.
   */
  readonly mode: 'initial' | 'recreate' | 'revert' | 'repeat';
  /** The new kinds of writes that it caused. */
  readonly writes: readonly string[];
  /** Whether the earlier variations are reverted first, because they conflict with it. */
  readonly isAlone?: boolean;
}

/** Steps with one purpose. */
export interface Scenario {
  readonly title: string;
  readonly commands: readonly string[];
  readonly use?: Use;
  readonly drift?: Drift;
}

/** The commands that act on a sample. They refer to its file as `$SAMPLE`. */
export interface Commands {
  /** Creates the companions, and is empty without any. */
  readonly prepare: string;
  /** Creates the companions and the sample. */
  first(object: JsonObject): string;
  create(object: JsonObject): string;
  change(from: JsonObject, to: JsonObject): string;
  readonly remove: string;
}

/** Returns the commands for an environment's sample. */
export function commandsOf({ project, sample, companions }: Environment): Commands {
  const { file, written: given, definition } = sample;
  const scopeOf = (one: Sample): readonly string[] => {
    const namespace = namespaceFor(one, project);
    return namespace === 'default' ? [] : ['-n', namespace];
  };
  const scope = scopeOf(sample);
  // Validation would download the OpenAPI document in every run.
  const apply = (one: Sample, path: string): string => shell`kubectl apply --validate=false -f ${path} ${scopeOf(one)}`;
  const patch = (from: JsonObject, to: JsonObject): string =>
    shell`--type merge -p ${JSON.stringify(patchBetween(from, to))}`;
  const isSingle = file.objects.length === 1;
  const subject = isSingle ? shell`-f "$SAMPLE" ${scope}` : shell`${`${nameOf(definition)}/${nameOf(given)}`} ${scope}`;
  const create = (object: JsonObject): string => {
    if (object === given) return shell`kubectl apply --validate=false -f "$SAMPLE" ${scope}`;
    const list = { apiVersion: 'v1', kind: 'List', items: file.objects.map((one) => (one === given ? object : one)) };
    const source = isSingle
      ? `kubectl patch --local -o json -f "$SAMPLE" ${patch(given, object)}`
      : shell`printf %s ${JSON.stringify(list)}`;
    return `${source} | ${apply(sample, '-')}`;
  };
  const others = companions.map((one) => apply(one, one.file.path));
  return {
    prepare: others.join(' && '),
    first: (object) => [...others, create(object)].join(' && '),
    create,
    change: (from, to) => `kubectl patch ${subject} ${patch(from, to)}`,
    remove: `kubectl delete ${subject}`,
  };
}

/** Returns the workload that creates the sample, creates it again if it can, changes its children, and varies it. */
export function scenariosOf(
  environment: Environment,
  {
    uses,
    drifts,
    canDelete,
  }: { readonly uses: readonly Use[]; readonly drifts: readonly Drift[]; readonly canDelete: boolean },
): readonly Scenario[] {
  const { object } = environment.sample;
  const { first, create, change, remove } = commandsOf(environment);
  const using = (...modes: readonly Use['mode'][]): readonly Use[] => uses.filter(({ mode }) => modes.includes(mode));
  const initial = using('initial').map(({ variation }) => variation);
  const start = varied(object, initial);
  const what = `${object['kind']}${initial.length > 0 ? ` with ${initial.map(describeVariation).join(', ')}` : ''}`;
  const scenarios: Scenario[] = [
    canDelete
      ? { title: `Create the ${what}, delete it, and create it again`, commands: [first(start), remove, create(start)] }
      : { title: `Create the ${what}`, commands: [first(start)] },
  ];
  for (const use of canDelete ? using('recreate') : []) {
    const title = `Create it with ${describeVariation(use.variation)}`;
    scenarios.push({ title, use, commands: [remove, create(varied(start, [use.variation]))] });
  }
  if (scenarios.length > 1) scenarios.push({ title: 'Create it as at first', commands: [remove, create(start)] });
  scenarios.push(...drifts.map((drift) => ({ title: drift.title, commands: [drift.command], drift })));
  let now = start;
  for (const use of using('revert', 'repeat')) {
    const { variation, mode, isAlone } = use;
    const sides = (['value', 'original', 'value'] as const).slice(0, mode === 'repeat' ? 3 : 2);
    const from = isAlone ? start : now;
    const commands = sides.flatMap((side) => {
      const before = now;
      now = varied(from, [variation], side);
      return JSON.stringify(patchBetween(before, now)) === '{}' ? [] : change(before, now);
    });
    const title = TITLES[variation.type](describeVariation(variation));
    scenarios.push({ title: use.writes.length > 0 ? title : `${title} (a guess from the schema)`, commands, use });
  }
  return scenarios;
}

const TITLES: Readonly<Record<Variation['type'], (field: string) => string>> = {
  count: (field) => `Scale ${field} up and down`,
  switch: (field) => `Toggle ${field}`,
  block: (field) => `Add and remove ${field}`,
  value: (field) => `Set and reset ${field}`,
  finalizer: (field) => `Add ${field}`,
};

/** Returns the uses of a sample's likeliest count and switches, for a program that has not shown what they do. */
export function likelyUses({ variations }: Sample): readonly Use[] {
  const likely = variations.filter(({ rank, isFixed }) => rank <= RANKS.likely + 1 && !isFixed);
  const switches = likely.filter(({ type }) => type === 'switch').filter(({ rank }, i) => i === 0 || rank === 0);
  return [
    ...likely.filter(({ type }) => type === 'count').slice(0, 1),
    ...switches.slice(0, INIT_LIMITS.untriedSwitches),
  ].map((variation) => ({ variation, mode: variation.isSmaller ? 'revert' : 'repeat', writes: [] }));
}

/** Returns a number of nodes that is enough for replicas that avoid each other. */
export function nodesFor({ variations }: Sample): number {
  const counts = variations.flatMap(({ type, value, original }) => (type === 'count' ? [value, original] : []));
  return Math.max(INIT_LIMITS.minNodes, ...counts.map(Number).filter((count) => count <= INIT_LIMITS.maxNodes));
}

/** Returns the commands that create the namespaces of an environment's samples, followed by its own. */
export function setupOf({ project, sample, companions, setup }: Environment): readonly string[] {
  const { objects } = project;
  const existing = ['default', 'kube-system', ...objects.map(namespaceOf), ...ofKind(objects, 'Namespace').map(nameOf)];
  const needed = new Set([sample, ...companions].map((one) => namespaceFor(one, project)));
  const missing = [...needed].filter((name) => !existing.includes(name));
  return [...missing.map((name) => shell`kubectl create namespace ${name}`), ...setup];
}

/** Returns the sample's namespace, or else one that the operator watches. */
export function namespaceFor({ object, definition }: Sample, { objects }: Project): string {
  if (textAt(definition, 'spec', 'scope') === 'Cluster') return 'default';
  const [target] = targetsOf(objects);
  const watched = objectsAt(target?.container, 'env').find((one) => /WATCH.*NAMESPACE/.test(textAt(one, 'name')));
  const rules = ofKind(objects, 'Role').flatMap((role) => objectsAt(role, 'rules'));
  const isConfined =
    watched?.['valueFrom'] || rules.some(({ apiGroups }) => [apiGroups].flat().includes(groupOf(object)));
  const named = textAt(object, 'metadata', 'namespace') || textAt(watched, 'value').split(',')[0];
  return named || (isConfined ? namespaceOf(target?.deployment) : 'default');
}
