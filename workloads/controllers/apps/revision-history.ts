import { type ControllerRevision, controllerRevision } from '../../../apiserver/api/apps/controller-revision.ts';
import type { PodTemplateSpec } from '../../../apiserver/api/core/pod-spec/pod-spec.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { isAlreadyThere, unless } from '../../../apiserver/client/calls.ts';
import type { Stored } from '../../../apiserver/client/informer.ts';
import type { Tools } from '../../../apiserver/client/record.ts';
import { copyJson } from '../../../apiserver/scheme/defaults.ts';
import type { Json, JsonObject } from '../../../apiserver/scheme/json.ts';
import type { LabelSelector } from '../../../apiserver/scheme/meta-v1.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';
import { claim, controllerReference } from '../claim.ts';
import { templateHash } from './template-hash.ts';

/** The label by which a Pod says of which revision it is. */
export const REVISION_HASH = 'controller-revision-hash';

/** A workload whose templates are kept in ControllerRevisions: a StatefulSet or a DaemonSet. */
interface Revised extends Stored {
  readonly spec: {
    readonly selector?: LabelSelector | null;
    readonly template: PodTemplateSpec;
    readonly revisionHistoryLimit?: number | undefined;
  };
}

/** All revisions of a workload, oldest first; the last one has the current template and is made when it is missing. Source: pkg/controller/history. */
export async function revisionsOf<T extends Revised>(
  tools: Tools,
  shape: Shape<T>,
  owner: T,
): Promise<readonly [...(readonly ControllerRevision[]), ControllerRevision]> {
  const { selector, template } = owner.spec;
  const known = await claim(tools, shape, owner, { shape: controllerRevision, selector });
  known.sort((a, b) => Number(a.revision) - Number(b.revision));
  const data = { spec: { template: { ...(template as JsonObject), $patch: 'replace' } } };
  const equal = known.findLast((one) => same(one.data, data));
  const last = Number(known.at(-1)?.revision ?? 0);
  if (equal === undefined) return [...known, await make(tools, shape, owner, { data, revision: last + 1 })];
  const others = known.filter((one) => one !== equal);
  if (equal === known.at(-1)) return [...others, equal];
  // An old template is the current one again.
  const renewed = await tools.update<ControllerRevision>(controllerRevision, equal, (draft) => {
    draft.revision = last + 1;
  });
  return [...others, renewed];
}

async function make<T extends Revised>(
  tools: Tools,
  shape: Shape<T>,
  owner: T,
  { data, revision }: { readonly data: JsonObject; readonly revision: number },
): Promise<ControllerRevision> {
  const { name = '', namespace = '' } = owner.metadata;
  for (let collisions = 0; ; collisions++) {
    const hash = templateHash(data, collisions || undefined);
    const wanted = {
      metadata: {
        name: `${name.slice(0, 223)}-${hash}`,
        namespace,
        labels: { ...owner.spec.template.metadata.labels, [REVISION_HASH]: hash },
        ownerReferences: [controllerReference(shape, owner)],
      },
      data: copyJson(data),
      revision,
    };
    const created = await unless(tools.create<ControllerRevision>(controllerRevision, wanted), isAlreadyThere);
    if (created !== undefined) return created;
    const taken = await tools.live(controllerRevision, namespace, wanted.metadata.name);
    if (taken !== undefined && same(taken.data, data)) return taken;
  }
}

/** The template that a revision holds. */
export function templateIn({ data }: ControllerRevision): PodTemplateSpec {
  const { $patch: _, ...template } = ((data as JsonObject)['spec'] as JsonObject)['template'] as JsonObject;
  return copyJson(template as Json) as PodTemplateSpec;
}

/** Deletes the oldest revisions above the limit that no Pod has. */
export async function forgetRevisions(
  tools: Tools,
  { spec }: Revised,
  revisions: readonly ControllerRevision[],
  isInUse: (revision: ControllerRevision) => boolean,
): Promise<void> {
  const idle = revisions.filter((revision) => !isInUse(revision));
  for (const revision of idle.slice(0, Math.max(0, idle.length - (spec.revisionHistoryLimit ?? 10))))
    await tools.remove(controllerRevision, revision);
}
