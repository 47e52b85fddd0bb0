import { shellWord } from '../../../base/shell-word.ts';
import { groupOf, nameOf, namespaceOf, objectsAt, ofKind, targetsOf } from '../pod/manifests.ts';
import { type Json, textAt } from '../state/entry.ts';
import { companionsOf, type Project, type Sample } from './project.ts';
import type { Variation } from './variations.ts';

/** Steps with one purpose. Those that are not active are suggestions. */
export interface Scenario {
  readonly title: string;
  readonly commands: readonly string[];
  readonly isActive: boolean;
}

/** The commands of a test. They refer to the sample's file as `$SAMPLE`. */
export interface Workload {
  readonly setup: readonly string[];
  readonly scenarios: readonly Scenario[];
  /** Enough for replicas that avoid each other. */
  readonly nodes: number;
}

/** Each step lengthens every run, so only the most promising variations are active. */
const MAX_SWITCHES = 2;
const MAX_SUGGESTIONS = 4;
const MAX_COMPANIONS = 4;
const NODES = { min: 3, max: 10 };

/** Derives a workload from the best sample of a project. */
export function workloadOf(project: Project): Workload {
  const [sample] = project.samples;
  const { file, object, definition, variations } = sample;
  const companions = companionsOf(project).slice(0, MAX_COMPANIONS);
  const scopeOf = (one: Sample): string => {
    const namespace = namespaceFor(one, project);
    return namespace === 'default' ? '' : ` -n ${shellWord(namespace)}`;
  };
  // Validation would download the OpenAPI document in every run.
  const apply = (one: Sample, path: string): string => `kubectl apply --validate=false -f ${path}${scopeOf(one)}`;
  const create = apply(sample, '"$SAMPLE"');
  const first = [...companions.map((one) => apply(one, shellWord(one.file.path))), create].join(' && ');
  const named = file.objects.length === 1 ? '-f "$SAMPLE"' : shellWord(`${nameOf(definition)}/${nameOf(object)}`);
  const subject = named + scopeOf(sample);
  const scales = variations.filter(({ type }) => type === 'scale').slice(0, 1);
  const switches = variations.filter(({ type }) => type === 'switch').filter(({ rank }, i) => i === 0 || rank === 0);
  const active = [...scales, ...switches.slice(0, MAX_SWITCHES)];
  const suggested = variations.filter((one) => !active.includes(one)).slice(0, MAX_SUGGESTIONS);
  return {
    setup: setupOf([sample, ...companions], project),
    scenarios: [
      {
        title: `Create the ${object['kind']}, delete it, and create it again`,
        commands: [first, `kubectl delete ${subject}`, create],
        isActive: true,
      },
      ...[...active, ...suggested].map((one) => ({
        title:
          one.type === 'scale' ? `Scale ${one.path.join('.')} up and down` : `Switch ${one.path.join('.')} off and on`,
        commands: one.values.map((value) => `kubectl patch ${subject} ${patchOf(one, value)}`),
        isActive: active.includes(one),
      })),
    ],
    nodes: Math.min(NODES.max, Math.max(NODES.min, ...scales.flatMap(({ values }) => values.map(Number)))),
  };
}

function setupOf(samples: readonly Sample[], project: Project): readonly string[] {
  const { objects } = project;
  const existing = ['default', 'kube-system', ...objects.map(namespaceOf), ...ofKind(objects, 'Namespace').map(nameOf)];
  const needed = new Set(samples.map((one) => namespaceFor(one, project)));
  return [...needed]
    .filter((name) => !existing.includes(name))
    .map((name) => `kubectl create namespace ${shellWord(name)}`);
}

/** Returns the sample's namespace, or else one that the operator watches. */
function namespaceFor({ object, definition }: Sample, { objects }: Project): string {
  if (textAt(definition, 'spec', 'scope') === 'Cluster') return 'default';
  const [target] = targetsOf(objects);
  const watched = objectsAt(target?.container, 'env').find((one) => /WATCH.*NAMESPACE/.test(textAt(one, 'name')));
  const rules = ofKind(objects, 'Role').flatMap((role) => objectsAt(role, 'rules'));
  const isConfined =
    watched?.['valueFrom'] || rules.some(({ apiGroups }) => [apiGroups].flat().includes(groupOf(object)));
  const named = textAt(object, 'metadata', 'namespace') || textAt(watched, 'value').split(',')[0];
  return named || (isConfined ? namespaceOf(target?.deployment) : 'default');
}

function patchOf({ path }: Variation, value: Json): string {
  // A merge patch would replace a whole list.
  if (path.every((key) => typeof key === 'string'))
    return `--type merge -p ${shellWord(JSON.stringify(path.reduceRight<Json>((inner, key) => ({ [key]: inner }), value)))}`;
  const pointer = path.map((key) => `/${String(key).replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
  return `--type json -p ${shellWord(JSON.stringify([{ op: 'add', path: pointer, value }]))}`;
}
