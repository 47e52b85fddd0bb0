import { apiVersionOf } from '../../../../apiserver/scheme/decode.ts';
import type { JsonObject } from '../../../../apiserver/scheme/json.ts';
import { type Field, fieldName, type Link, linksOf } from '../paths.ts';
import type { Subject } from '../subjects.ts';
import { typeOf } from '../values.ts';
import { APPLIER, BUSY_SPECS } from './specimens.ts';

/** The extremes of numbers and times, and of lists and maps. */
export type Extreme = 'highest' | 'earliest' | 'tenfold' | 'longest';

/** One field of one kind at one extreme. */
export interface Case {
  readonly subject: Subject;
  readonly field: Field;
  readonly extreme: Extreme;
  /** The objects to try before the subject's own. */
  readonly preferred: readonly JsonObject[];
  /** `Job spec.completions highest` */
  readonly title: string;
}

/** These kinds configure the API server itself: stored, they would send requests elsewhere or reject the bystander's. */
export const CONFIGURATION =
  /WebhookConfiguration|PolicyBinding|^(APIService|CustomResourceDefinition|FlowSchema|PriorityLevelConfiguration|ServiceCIDR|IPAddress)$/;
/** Of these kinds, controllers read only the metadata. */
const UNREAD = /^(MutatingAdmissionPolicy|NetworkPolicy|PodTemplate|Role|\w*RoleBinding)$/;
/** Only Pods may have ephemeral containers, and simulated nodes read only their names and images. */
const EPHEMERAL = /ephemeralContainers\[|template\.spec\.ephemeralContainers/;
/** A controller copies these parts of a template unread into a Pod or a Job, which has the cases for them. */
const COPIED =
  /(template\.spec|jobTemplate\.spec\.template)\.[^.]+\.|[tT]emplates?(\[\])?\.metadata\.(?!labels|annotations|finalizers)/;

/** The same code handles these fields for all kinds. */
const SERVER_METADATA = / metadata\.(managedFields|creation|deletion)/;

/** Returns the cases of all stored kinds; the garbage collector reads each of them. */
export function extremeCases(all: readonly Subject[]): readonly Case[] {
  const seen = new Set<string>();
  // Shared fields are varied in the kind where they take effect, not in a template.
  const rankOf = ({ definition }: Subject): number => ['Job', 'Pod'].indexOf(definition.kind);
  return all
    .filter(({ definition }) => definition.stored && !CONFIGURATION.test(definition.kind))
    .toSorted((a, b) => rankOf(b) - rankOf(a))
    .flatMap((subject) => subject.fields.flatMap((field) => casesOf(subject, field)))
    .filter(
      (one) =>
        (one.extreme !== 'longest' && !one.title.match(SERVER_METADATA)) ||
        seen.size < seen.add(one.extreme + identityOf(one)).size,
    );
}

/**
 * A longest list costs seconds, so one that several shapes share, such as the finalizers, is sent only once for each
 * field that embeds its shape. Each workload gets a long list of containers, which stands for a large template;
 * their selectors share one implementation.
 */
function identityOf({ subject, field }: Case): string {
  const [parent, own] = [field.findLast((link, i) => i < field.length - 1 && link.name !== '[]'), field.at(-1)];
  if (own?.name === 'containers') return subject.definition.kind;
  if (subject.definition.group === 'apps' && parent?.name === 'selector') return fieldName(field);
  const id = own?.id ?? '';
  return /\.(ObjectMeta|PodSpec|JobSpec|Container|Capabilities|\w+Action)\./.test(id) ? id : `${parent?.id} ${id}`;
}

function casesOf(subject: Subject, field: Field): readonly Case[] {
  const { kind } = subject.definition;
  const name = fieldName(field);
  if (COPIED.test(name) || EPHEMERAL.test(name) || (UNREAD.test(kind) && !name.startsWith('metadata.'))) return [];
  const busy = busyObjects(subject, field);
  return extremesOf(field.at(-1) as Link).flatMap((extreme) => {
    const one = { subject, field, extreme, title: `${kind} ${name} ${extreme}` };
    const isList = extreme === 'tenfold' || extreme === 'longest';
    return isList || kind === 'Pod' || /metadata|emplate\./.test(name) || busy.length === 0
      ? { ...one, preferred: busy }
      : busy.map((object) => ({ ...one, preferred: [object] }));
  });
}

/** Returns the objects of a kind that give its controller work. */
export function busyObjects({ definition }: Subject, field: Field): readonly JsonObject[] {
  const { kind } = definition;
  const metadata = fieldName(field).startsWith('metadata.managedFields') ? { managedFields: [APPLIER] } : {};
  return (BUSY_SPECS[kind] ?? []).map((spec) => ({ apiVersion: apiVersionOf(definition), kind, metadata, spec }));
}

function extremesOf(link: Link): readonly Extreme[] {
  const type = typeOf(link);
  if (type === 'time') return ['highest', 'earliest'];
  if (type === 'number' || type === 'quantity' || type === 'int-or-string') return ['highest'];
  return type === 'list' || linksOf(link)[0]?.name === '{}' ? ['tenfold', 'longest'] : [];
}
