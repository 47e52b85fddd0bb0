/** What happens when a whole cluster goes back to an earlier point, and what its operator should do. */

import { groupBy } from '../../apiserver/scheme/lists.ts';
import { shell } from '../../base/shell-word.ts';
import { PAST_LIMITS } from '../limits.ts';
import type { Located } from '../objects.ts';

/** The label of a volume that a restore has kept. Its value is the former reclaim policy. */
export const KEPT_LABEL = 'restore.keelson/reclaim-policy';

export const TOPICS = ['volumes', 'work', 'operators', 'nodes', 'access'] as const;

interface Wording {
  readonly topic: (typeof TOPICS)[number];
  readonly text: string;
  readonly advice: string;
}

/** In the order of a plan. The IDs are stable for scripts. */
const EFFECTS = {
  'volume-kept': {
    topic: 'volumes',
    text: 'get the policy Retain, so that their disks are not destroyed',
    advice: 'To reuse or discard one, see docs/reference/recovery-plan.md#kept-volumes',
  },
  'volume-at-risk': {
    topic: 'volumes',
    text: 'may be destroyed, and cannot be changed now',
    advice: 'Stop their provisioners, and retain them before you resume the controllers',
  },
  'volume-returns': {
    topic: 'volumes',
    text: 'return, although they were deleted later',
    advice: 'If a disk is gone, restore it from its own backup, or delete the volume and its claim',
  },
  'volume-forgotten': {
    topic: 'volumes',
    text: 'are forgotten, while their disks remain',
    advice:
      'Undelete their claims before a program creates empty ones (docs/reference/recovery-plan.md#forgotten-objects)',
  },
  'volume-changed': {
    topic: 'volumes',
    text: 'no longer describe their disks',
    advice: 'Repeat the later change before a Pod uses them',
  },
  'attachment-changed': {
    topic: 'volumes',
    text: 'were attached or detached later',
    advice: 'If a Pod cannot mount its disk, detach the disk at its provider',
  },
  'namespace-forgotten': {
    topic: 'work',
    text: 'are forgotten, with all that they contain',
    advice: 'Undelete those that you need (docs/reference/recovery-plan.md#forgotten-objects)',
  },
  'namespace-returns': {
    topic: 'work',
    text: 'return with all that they contained, although they were deleted later',
    advice: 'Check their objects before you resume the controllers',
  },
  'work-finished': {
    topic: 'work',
    text: 'have run since, and get their later status',
    advice: 'They do not repeat that work, unless you restore with --allow-rerun',
  },
  'work-withheld': {
    topic: 'work',
    text: 'do not run, because they were deleted later and may have finished',
    advice: "To run one, set a Job's spec.suspend to false, or create the Pod again",
  },
  'work-repeats': {
    topic: 'work',
    text: 'run again, although they have run since',
    advice: 'Stop those that must not run twice',
  },
  'work-unfinished': {
    topic: 'work',
    text: 'run, and may have run since',
    advice: 'Check their results, and stop those that must not run twice',
  },
  'work-returns': {
    topic: 'work',
    text: 'run again, although they were stopped later',
    advice: 'Stop them again, unless you restore to get them back. Add --cascade=orphan to a deletion to keep the Pods',
  },
  'work-forgotten': {
    topic: 'work',
    text: 'are forgotten, and kubelets stop their containers',
    advice: 'Apply their manifests again, except for work that has finished',
  },
  'deletion-continues': {
    topic: 'work',
    text: 'are being deleted, with all that they contain, own or manage',
    advice: 'To keep them, restore an earlier point, or stop their operators and repeat any later rescue',
  },
  'pod-replaced': {
    topic: 'work',
    text: 'are stopped by their kubelets',
    advice: 'Their controllers replace them. Power off any unreachable node that has a Pod of a StatefulSet',
  },
  'crd-forgotten': {
    topic: 'operators',
    text: 'are forgotten, with all their objects',
    advice:
      'Undelete them before you install their operators again (docs/reference/recovery-plan.md#forgotten-objects)',
  },
  'custom-forgotten': {
    topic: 'operators',
    text: 'are forgotten, while what their operators created outside the cluster remains',
    advice: 'Undelete them, or clean up after them',
  },
  'custom-returns': {
    topic: 'operators',
    text: 'return, although they were deleted later',
    advice:
      'Their operators may create again what they had removed. Stop an operator until you have checked its objects',
  },
  'custom-changed': {
    topic: 'operators',
    text: 'lose a later change',
    advice: 'Their operators will apply the earlier spec. Stop an operator until you have repeated the change',
  },
  'node-forgotten': {
    topic: 'nodes',
    text: 'are forgotten, because they joined later',
    advice: 'Restart the kubelet on each, and set its labels and taints again. Reboot it if its Pod range changes',
  },
  'node-returns': {
    topic: 'nodes',
    text: 'return, although they were deleted later',
    advice: 'Delete those whose machines are gone',
  },
  'node-changed': {
    topic: 'nodes',
    text: 'lose a later change',
    advice: 'Repeat it. Reboot a node that has joined again, if its Pod range differs',
  },
  'kubelet-newer': {
    topic: 'nodes',
    text: 'have a kubelet that is newer than the restored release, which Kubernetes does not support',
    advice: 'Upgrade the cluster again (docs/operating/upgrading.md#upgrading-kubernetes)',
  },
  'node-ahead': {
    topic: 'nodes',
    text: 'have machines that keep state from after the point',
    advice: 'Save or remove it (docs/reference/recovery-plan.md#what-the-machines-keep)',
  },
  'token-withheld': {
    topic: 'access',
    text: 'have tokens that were deleted or changed later',
    advice: 'The earlier tokens stay invalid, unless you restore with --allow-deleted-tokens',
  },
  'token-revoked': {
    topic: 'access',
    text: 'return with another UID, because their deletion has revoked their tokens',
    advice: 'Issue new tokens for users outside the cluster, or restore with --allow-deleted-tokens',
  },
  'token-dropped': {
    topic: 'access',
    text: 'are join tokens that may have been deleted later, so they are not restored',
    advice: 'Create others with keelson token create, or restore with --allow-deleted-tokens',
  },
  'access-returns': {
    topic: 'access',
    text: 'grant access again, although they were deleted later',
    advice: 'Delete those that were revoked on purpose',
  },
  'policy-returns': {
    topic: 'access',
    text: 'apply again, although they were deleted later',
    advice: 'Delete those that were removed on purpose. Do that first, because a webhook may reject the other commands',
  },
  'access-changed': {
    topic: 'access',
    text: 'get their earlier subjects, rules or credentials',
    advice: 'Repeat the later change',
  },
  'access-forgotten': {
    topic: 'access',
    text: 'are forgotten, with all that they allow or forbid',
    advice: 'Create them again, and issue new tokens for such ServiceAccounts',
  },
  'secret-forgotten': {
    topic: 'access',
    text: 'are forgotten, and may be the only copy of a key',
    advice: 'Undelete those that you need, before a program generates others in their place',
  },
} as const satisfies Record<string, Wording>;

export type EffectId = keyof typeof EFFECTS;

/** An effect on one object. `kubectl` has the verb and the flags of a command that follows the advice. */
export interface Finding {
  readonly effect: EffectId;
  readonly detail?: string | undefined;
  readonly kubectl?: readonly [verb: string, ...flags: string[]] | undefined;
}

/** An object in a plan. Its texts are a user's, and may have control characters. */
export interface Affected {
  readonly kind: string;
  /** Set for a custom resource. */
  readonly group?: string;
  readonly namespace: string;
  readonly name: string;
  readonly detail?: string;
  readonly command?: string;
}

/** One effect, with some of its `count` objects. */
export interface Effect extends Wording {
  readonly id: EffectId;
  readonly count: number;
  readonly objects: readonly Affected[];
}

/** Returns the `kubectl` of a finding that applies a merge patch. */
export const patching = (patch: object, ...flags: readonly string[]): Finding['kubectl'] => [
  'patch',
  ...flags,
  '--type=merge',
  '-p',
  JSON.stringify(patch),
];

/** Returns the `kind` and `group` by which a plan names a resource. */
export const kindIn = ({ kind, group, builtIn }: Located['definition']): Pick<Affected, 'kind' | 'group'> =>
  builtIn ? { kind } : { kind, group };

/** Returns a name like `Secret` or `Database.example.com`. */
export const kindText = ({ kind, group }: Pick<Affected, 'kind' | 'group'>): string =>
  group === undefined ? kind : `${kind}.${group}`;

/** Returns at most `limit` objects in their order. The kinds take turns, so that a numerous one hides no other. */
export function sampleOf(objects: readonly Affected[], limit: number): readonly Affected[] {
  const ranked = [...groupBy(objects, kindText).values()].flatMap((ofKind) => [...ofKind.entries()]);
  const first = ranked.sort(([a], [b]) => a - b).slice(0, limit);
  const chosen = new Set(first.map(([, object]) => object));
  return objects.filter((object) => chosen.has(object));
}

interface Group {
  readonly keys: Set<string>;
  readonly countByResource: Map<string, number>;
  readonly objects: Affected[];
}

/** Collects findings. The first one for an object and an effect counts. */
export class Findings {
  /** The keys of the objects that the advised commands delete or scale down. */
  readonly stopped = new Set<string>();
  readonly #groups = new Map<EffectId, Group>();

  add(place: Located, { effect, detail, kubectl }: Finding): void {
    if (kubectl?.[0] === 'delete' || kubectl?.[0] === 'scale') this.stopped.add(place.key);
    const group: Group = this.#groups.get(effect) ?? { keys: new Set(), countByResource: new Map(), objects: [] };
    this.#groups.set(effect, group);
    if (group.keys.has(place.key)) return;
    const ofKind = (group.countByResource.get(place.definition.storagePath) ?? 0) + 1;
    group.countByResource.set(place.definition.storagePath, ofKind);
    if (group.keys.add(place.key).size > PAST_LIMITS.affectedObjects && ofKind > PAST_LIMITS.affectedOfKind) return;
    group.objects.push({
      ...kindIn(place.definition),
      namespace: place.namespace,
      name: place.name,
      ...(detail && { detail: detail.slice(0, PAST_LIMITS.detailLength) }),
      ...(kubectl && { command: commandOf(place, kubectl) }),
    });
  }

  get effects(): readonly Effect[] {
    return (Object.keys(EFFECTS) as EffectId[]).flatMap((id) => {
      const group = this.#groups.get(id);
      if (group === undefined) return [];
      const objects = sampleOf(group.objects, PAST_LIMITS.affectedObjects);
      return [{ id, ...EFFECTS[id], count: group.keys.size, objects }];
    });
  }
}

function commandOf(
  { definition, namespace, name }: Located,
  [verb, ...flags]: NonNullable<Finding['kubectl']>,
): string {
  const scope = namespace === '' ? [] : ['-n', namespace];
  return shell`kubectl ${verb} ${`${definition.kind.toLowerCase()}/${name}`} ${scope} ${flags}`;
}
