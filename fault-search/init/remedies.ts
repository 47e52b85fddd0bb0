import { shell } from '../../base/shell-word.ts';
import type { Fixture } from '../fixture.ts';
import { nameOf, namespaceOf, ofKind, targetsOf } from '../pod/manifests.ts';
import { type Json, type Path, type Snapshot, textAt, valueAt } from '../state/entry.ts';
import { isStuck } from './pods.ts';
import { schemaOf } from './values.ts';
import { type Environment, namespaceFor } from './workload.ts';

/** A change of an environment that may let the program get further. */
export type Remedy = Partial<Pick<Environment, 'setup' | 'isUnready' | 'exec' | 'companions'>>;

/** Returns the remedies that fit the state in which the program has stopped. */
export function remediesFor(environment: Environment, { observer, timeline }: Fixture): readonly Remedy[] {
  const { setup, isUnready, exec, companions } = environment;
  const objects = observer.snapshot();
  const additions = [secretCommands(environment, objects), podCommands(objects)]
    .map((commands) => commands.filter((command) => !setup.includes(command)))
    .filter((commands) => commands.length > 0);
  const callsExec = timeline.lines.some(({ text }) => text.includes('pods/exec'));
  return [
    ...additions.map((commands) => ({ setup: [...setup, ...commands] })),
    ...(callsExec && exec === '' ? [{ exec: 'true' }] : []),
    ...(!isUnready && operandsIn(objects, environment).some((pod) => !isStuck(pod)) ? [{ isUnready: true }] : []),
    ...(companions.length > 0 ? [{ companions: [] }] : []),
  ];
}

/** Returns the Pods that do not belong to the installation. */
export function operandsIn(objects: Snapshot, { project }: Environment): Snapshot {
  const own = [...ofKind(project.objects, 'Deployment').map(nameOf), 'keelson-chaos-program'];
  const isOwn = (name: string): boolean => own.includes(name.replace(/(?:-[^-]+){2}$/, ''));
  return objects.filter(({ kind, name }) => kind === 'Pod' && !isOwn(name));
}

/** Returns commands that provide the StorageClasses, node labels and mounts that Pods wait for. */
function podCommands(objects: Snapshot): readonly string[] {
  const pods = objects.filter(isStuck);
  const classes = objects.filter(({ kind }) => kind === 'StorageClass');
  const provisioner = textAt(classes[0]?.body, 'provisioner');
  const missing = objects
    .map(({ kind, body }) => (kind === 'PersistentVolumeClaim' ? textAt(body, 'spec', 'storageClassName') : ''))
    .filter((name) => name !== '' && !classes.some((one) => one.name === name))
    .map((name) => ({ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name }, provisioner }));
  const labels = pods.flatMap(({ body }) => Object.entries(valueAt(body, 'spec', 'nodeSelector') ?? {}));
  const mounting = pods.filter(({ body }) => textAt(body, 'spec', 'nodeName') !== '');
  const commands = [
    ...missing.map((one) => shell`echo ${JSON.stringify(one)} | kubectl create --validate=false -f -`),
    ...labels.map(([key, value]) => shell`kubectl label nodes --all --overwrite ${`${key}=${value}`}`),
    ...mounting.map(
      ({ namespace }) => shell`kubectl annotate namespace ${namespace} simulation.keelson/ignore-missing=true`,
    ),
  ];
  return [...new Set(commands)];
}

/** Returns commands that create the missing Secrets which the sample names, from the project's manifests if it has any. */
function secretCommands({ project, sample }: Environment, objects: Snapshot): readonly string[] {
  const isClusterScoped = textAt(sample.definition, 'spec', 'scope') === 'Cluster';
  const usual = isClusterScoped
    ? namespaceOf(targetsOf(project.objects)[0]?.deployment)
    : namespaceFor(sample, project);
  const references = referencesIn(sample.object['spec'], { path: ['spec'], schema: schemaOf(sample.schema, 'spec') });
  const names = [...new Set(references.map(({ name }) => name))];
  return names
    .filter((name) => !objects.some((one) => one.kind === 'Secret' && one.name === name))
    .map((name) => {
      const own = references.filter((one) => one.name === name);
      const namespace = own[0]?.namespace || usual;
      const file = project.files.find(({ objects: [only, ...others] }) => {
        const isSecret = only?.['kind'] === 'Secret' && nameOf(only) === name;
        return isSecret && others.length === 0 && textAt(only, 'metadata', 'namespace') === '';
      });
      if (file !== undefined) return shell`kubectl apply --validate=false -f ${file.path} -n ${namespace}`;
      const keys = new Set(own.flatMap((one) => one.keys));
      const literals = [...(keys.size > 0 ? keys : ['username', 'password'])].flatMap((key) => [
        '--from-literal',
        `${key}=placeholder-${key}`,
      ]);
      return shell`kubectl create secret generic ${name} -n ${namespace} ${literals}`;
    });
}

interface Reference {
  readonly name: string;
  readonly namespace: string;
  readonly keys: readonly string[];
}

/** Words of a field's description that look like the keys of a Secret, such as `access_key` or `ca.crt`. */
const KEY = /\b[a-z]+(?:_[a-z]+)+\b|\b[\w-]+\.(?:crt|key|pem|json|ya?ml)\b/gi;

function referencesIn(
  value: Json | undefined,
  { path, schema }: { readonly path: Path; readonly schema: Json | undefined },
): readonly Reference[] {
  const name = typeof value === 'string' ? value : textAt(value, 'name') || textAt(value, 'secretName');
  const isNamed = /(?:secrets?|credentials?)(?:Key)?(?:Name|Ref)?$/i.test(path.at(-1) ?? '');
  if (isNamed && /^[a-z\d][a-z\d.-]*$/.test(name)) {
    const key = textAt(value, 'key');
    const described =
      textAt(schema, 'description')
        .replace(/https?:\S+/g, '')
        .match(KEY) ?? [];
    return [{ name, namespace: textAt(value, 'namespace'), keys: key === '' ? described : [key] }];
  }
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    referencesIn(inner, { path: [...path, key], schema: schemaOf(schema, key) }),
  );
}
