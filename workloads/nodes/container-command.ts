import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { ownOf } from '../../apiserver/scheme/json.ts';
import { type Outcome, outcomeOf } from './shell/outcome.ts';
import type { Files } from './shell/programs.ts';

type Command = Pick<Container, 'command' | 'args' | 'env'>;

/** The known values of a container's variables. One that comes from another object, such as a Secret, is undefined. */
type Environment = ReadonlyMap<string, string | undefined>;

/** Characters that the references in one container may add, since each reference can double the length of a value. */
const MAX_EXPANSION = 1 << 16;

/** Returns the outcome of a container's `command` and `args` on a simulated node. */
export function commandOutcome(pod: Pod, container: Command, files?: Files): Outcome {
  const words = [...(container.command ?? []), ...(container.args ?? [])];
  if (!words.some((word) => word.includes('$'))) return outcomeOf(words, { files });
  const environment = environmentOf(pod, container);
  const variables = new Map<string, string>();
  for (const [name, value] of environment) if (value !== undefined && !value.includes('$(')) variables.set(name, value);
  return outcomeOf(words.map(expander((name) => variables.get(name))), { variables, files });
}

/** Returns the variables in a container's `env`. Source: pkg/kubelet/kubelet_pods.go makeEnvironmentVariables. */
export function environmentOf(pod: Pod, { env = [] }: Command): Environment {
  const values = new Map<string, string | undefined>();
  const expand = expander((name) => values.get(name));
  for (const { name, value = '', valueFrom } of env)
    values.set(name, valueFrom === undefined ? expand(value) : fieldOf(pod, valueFrom.fieldRef?.fieldPath ?? ''));
  return values;
}

/** Returns a function that replaces each `$(NAME)` for which `lookUp` returns a value, and `$$` with `$`. */
export function expander(lookUp: (name: string) => string | undefined): (text: string) => string {
  let added = 0;
  return (text) =>
    text.replace(/\$\$|\$\(([^$)]*)\)/g, (reference: string, name: string | undefined) => {
      const value = name === undefined ? '$' : (lookUp(name) ?? reference);
      added += value.length;
      return added > MAX_EXPANSION ? reference : value;
    });
}

/** Returns the value of a `fieldRef`. */
export function fieldOf({ metadata, spec, status }: Pod, path: string): string | undefined {
  const [, map, key = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path) ?? [];
  if (map === 'labels' || map === 'annotations') return ownOf(metadata[map] ?? {}, key) ?? '';
  const fields = {
    'metadata.name': metadata.name,
    'metadata.namespace': metadata.namespace,
    'metadata.uid': metadata.uid,
    'spec.nodeName': spec.nodeName,
    'spec.serviceAccountName': spec.serviceAccountName,
    'status.hostIP': status.hostIP,
    'status.podIP': status.podIP,
  };
  return ownOf(fields, path);
}
