import { type FlowSchema, flowSchema } from '../api/flowcontrol/flow-schema.ts';
import { FLOW_SCHEMAS, MANDATORY, PRIORITY_LEVELS } from '../api/flowcontrol/mandatory.ts';
import {
  type PriorityLevelConfiguration,
  priorityLevelConfiguration,
} from '../api/flowcontrol/priority-level-configuration.ts';
import { same } from '../api/meta/rules.ts';
import { forEachBounded, isAlreadyThere, isConflict, isNotFound, unless } from '../controller-api/calls.ts';
import { defineController, type New, type Tools } from '../controller-api/record.ts';
import { together } from '../controller-api/watches.ts';
import { CONTROLLER_LIMITS } from '../controller-runner/limits.ts';
import { timestamp } from '../registry/object-meta.ts';
import { copyJson } from '../scheme/defaults.ts';
import type { JsonObject } from '../scheme/json.ts';
import type { Shape } from '../scheme/shapes.ts';

const AUTO_UPDATE = 'apf.kubernetes.io/autoupdate-spec';
/** The field manager of the Dangling condition in kube-apiserver, which may share the store. */
const CONDITION_MANAGER = 'api-priority-and-fairness-config-consumer-v1';

type Kept = FlowSchema | PriorityLevelConfiguration;

/**
 * Maintains the default FlowSchemas and priority levels, and reports in each FlowSchema whether its priority level
 * exists. A suggested object that is annotated as manually managed is left unchanged. Source:
 * registry/flowcontrol/{ensurer,rest}, util/flowcontrol.
 */
export const flowControl = defineController({
  name: 'flow-control',
  fieldManager: 'api-priority-and-fairness-config-producer-v1',
  watches: [together(flowSchema), together(priorityLevelConfiguration)],
  async reconcile(_key, tools) {
    await ensure(tools, priorityLevelConfiguration, PRIORITY_LEVELS);
    await ensure(tools, flowSchema, FLOW_SCHEMAS);
    await reportReferences(tools);
  },
});

/** Makes the missing ones, and gives those that are not kept by hand the spec of this version. */
async function ensure<T extends Kept>(
  tools: Tools,
  shape: Shape<T>,
  wanted: ReadonlyMap<string, T['spec']>,
): Promise<void> {
  await tools.fresh(shape);
  await forEachBounded([...wanted], CONTROLLER_LIMITS.bootstrapConcurrency, async ([name, spec]) => {
    const current = tools.get(shape, '', name);
    if (current === undefined) {
      const metadata = { name, annotations: { [AUTO_UPDATE]: 'true' } };
      const object = { metadata, spec: copyJson(spec as JsonObject) } as unknown as New<T>;
      await unless(tools.create(shape, object), isAlreadyThere);
      return;
    }
    if (!maintain(name, copyOf(current), spec)) return;
    const change = (draft: T): void => void maintain(name, draft, spec);
    await unless(tools.update(shape, current, change), isGoneOrChanged);
  });
}

const copyOf = <T extends Kept>(object: T): T => copyJson(object as unknown as JsonObject) as unknown as T;

/** Gives the object the spec and annotation that it should have; false when it has them. */
function maintain<T extends Kept>(name: string, object: T, spec: T['spec']): boolean {
  const { metadata } = object;
  const annotation = metadata.annotations?.[AUTO_UPDATE];
  const isExplicit = annotation === 'true' || annotation === 'false';
  // Without the annotation, an object that was never modified is managed automatically.
  const isAutomatic = MANDATORY.includes(name) || (isExplicit ? annotation === 'true' : metadata.generation === 1);
  // The administrator may change the exempt level; validation keeps the rest of the mandatory objects fixed.
  const isOutdated = isAutomatic && !(name === 'exempt' && 'exempt' in spec) && !same(object.spec, spec);
  if (annotation === String(isAutomatic) && !isOutdated) return false;
  metadata.annotations = { ...metadata.annotations, [AUTO_UPDATE]: String(isAutomatic) };
  if (isOutdated) object.spec = copyJson(spec as JsonObject) as T['spec'];
  return true;
}

const isGoneOrChanged = (error: unknown): boolean => isNotFound(error) || isConflict(error);

async function reportReferences(tools: Tools): Promise<void> {
  const known = new Set(tools.list(priorityLevelConfiguration).map(({ metadata }) => metadata.name ?? ''));
  await forEachBounded(tools.list(flowSchema), CONTROLLER_LIMITS.concurrency, async (schema) => {
    const condition = changedCondition(schema, known, tools.clock.wallMs());
    if (condition === undefined) return;
    const options = { manager: CONDITION_MANAGER, subresource: 'status' };
    await unless(tools.apply(flowSchema, schema, { status: { conditions: [condition] } }, options), isGoneOrChanged);
  });
}

type Condition = NonNullable<FlowSchema['status']['conditions']>[number];

/** Returns the Dangling condition that a FlowSchema should have, or undefined if it already has it. */
function changedCondition(
  { spec, status }: FlowSchema,
  levels: ReadonlySet<string>,
  nowMs: number,
): Condition | undefined {
  const level = spec.priorityLevelConfiguration.name;
  const found = levels.has(level);
  const about = `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(level)}`;
  const wanted = {
    type: 'Dangling',
    status: found ? 'False' : 'True',
    reason: found ? 'Found' : 'NotFound',
    message: `${about} ${found ? 'and it exists' : 'but there is no such object'}`,
  };
  const old = status.conditions?.find(({ type }) => type === wanted.type);
  if (old?.status === wanted.status && old.reason === wanted.reason && old.message === wanted.message) return undefined;
  const since = old?.status === wanted.status ? old.lastTransitionTime : undefined;
  return { ...wanted, lastTransitionTime: since ?? timestamp(nowMs) };
}
