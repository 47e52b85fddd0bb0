import { Pacer } from '../../io/pacer.ts';
import { ApiError, alreadyExists, badRequest } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { paced } from '../scheme/steps.ts';
import { admitMutation, admitValidation } from './admit.ts';
import { applyBoundedDefaults } from './bounded-defaults.ts';
import { Claim } from './claim.ts';
import { commit, confirmAndRead } from './commit.ts';
import { countWrite } from './counted-write.ts';
import type { ResourceDefinition } from './definition.ts';
import { writeFitting } from './fitting-write.ts';
import { generateName } from './generate-name.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import {
  copyObject,
  dropRepeatedOwners,
  fillForCreate,
  groupResource,
  metaOf,
  nameOf,
  prepareForFirstWrite,
  takeNamespace,
  wipeSystemFields,
} from './object-meta.ts';
import { recordManagers } from './record-managers.ts';
import { asRead, rememberWritten } from './stored-form.ts';
import { validateNew } from './validation.ts';
import type { AppliedWriteOptions, RegistryParts, WriteTarget } from './write-target.ts';

/** Stores a new object. Errors: ApiError. */
export async function createObject(
  parts: RegistryParts,
  definition: ResourceDefinition,
  namespace: string,
  input: KubeObject,
  options: AppliedWriteOptions,
): Promise<KubeObject> {
  const pacer = new Pacer(parts.clock);
  const object = options.ownsObject === true ? input : copyObject(input);
  const target: WriteTarget = { definition, namespace, name: nameOf(object), subresource: '', options };

  takeNamespace(definition, object, namespace);
  wipeSystemFields(object);
  applyBoundedDefaults(target, object);
  if (pacer.isDue()) await pacer.pause();
  dropRepeatedOwners(object, options.context, 'before admission');
  if (pacer.isDue()) await pacer.pause();
  await recordManagers(parts, target, object, undefined);
  await admitMutation(parts, target, { operation: 'CREATE', object });
  dropRepeatedOwners(object, options.context, 'after admission');
  if (pacer.isDue()) await pacer.pause();
  if (!definition.stored) return answerUnstored(parts, target, object);
  const prefix = metaOf(object).generateName ?? '';
  const created =
    nameOf(object) === '' && prefix !== ''
      ? await createWithGeneratedName(parts, target, { object, prefix })
      : await tryCreate(parts, target, object);
  if (created === undefined) throw alreadyExists(groupResource(definition), nameOf(object));
  return asRead(definition, parts.caches.storageOf(definition), created);
}

/** Tries one name after another while they are taken. Errors: ApiError. */
async function createWithGeneratedName(
  parts: RegistryParts,
  target: WriteTarget,
  { object, prefix }: { readonly object: KubeObject; readonly prefix: string },
): Promise<KubeObject> {
  const { reserve } = target.definition.strategy;
  for (let attempt = 1; ; attempt++) {
    // Each attempt fills in the fields again, except for the allocations of the first attempt.
    const named = reserve === undefined ? object : copyObject(object);
    metaOf(named).name = generateName(prefix, parts.random);
    const created = await tryCreate(parts, target, named);
    if (created !== undefined) return created;
    if (attempt === REGISTRY_LIMITS.generateNameAttempts) throw noUniqueName(target.definition, nameOf(named));
  }
}

/** Returns undefined if the name is taken. */
function tryCreate(parts: RegistryParts, target: WriteTarget, object: KubeObject): Promise<KubeObject | undefined> {
  const claim = new Claim(target.definition.strategy, target.options);
  return claim.during(
    () => writeNew(parts, target, object, claim),
    (created) => created !== undefined,
  );
}

async function writeNew(
  parts: RegistryParts,
  target: WriteTarget,
  object: KubeObject,
  claim: Claim,
): Promise<KubeObject | undefined> {
  const { definition, options } = target;
  const { strategy } = definition;
  const pacer = new Pacer(parts.clock);
  fillForCreate(definition, object, { uid: parts.random.uuid(), nowMs: parts.clock.wallMs() });
  await claim.take(object, undefined);
  strategy.prepareForCreate?.(object, options.context, parts.clock.wallMs());

  await paced(validateNew(definition, object), pacer, options.context?.signal);
  for (const text of strategy.warnings?.(object, undefined) ?? []) options.context?.warn(text);
  if (pacer.isDue()) await pacer.pause();
  const charge = await admitValidation(parts, target, { operation: 'CREATE', object });
  const key = parts.reads.keyOf(definition, target.namespace, nameOf(object));
  if (options.dryRun === true) {
    const existing = await confirmAndRead(parts, { ...target, name: nameOf(object) });
    return existing === undefined ? object : undefined;
  }
  prepareForFirstWrite(object);
  // Only the body of a POST qualifies, because an apply keeps nulls that a read drops.
  const isDecoded = options.ownsObject === true && options.context?.info.verb === 'create';
  const { result, bytes } = await writeFitting(
    { ...target, storage: parts.caches.storageOf(definition) },
    object,
    (value) =>
      countWrite(parts, target, { after: value }, () => {
        parts.caches.expect(definition, key, { object, stored: value, isDecoded });
        return commit(parts, target, { key, expected: 0, next: { object, value }, charge });
      }),
  );
  if (!result.done) return undefined;
  metaOf(object).resourceVersion = String(result.revision);
  rememberWritten(definition, object, bytes, result.revision);
  return object;
}

/** Serves a kind that is not stored, such as a review. */
async function answerUnstored(parts: RegistryParts, target: WriteTarget, object: KubeObject): Promise<KubeObject> {
  const { definition, options } = target;
  const { context } = options;
  const answer = definition.strategy.virtualCreate;
  if (answer === undefined || context === undefined)
    throw badRequest(`${definition.plural} cannot be created without a request`);
  await admitValidation(parts, target, { operation: 'CREATE', object });
  return answer(object, context);
}

function noUniqueName(definition: ResourceDefinition, name: string): ApiError {
  const taken = alreadyExists(groupResource(definition), name);
  const message = `${taken.message}, the server was not able to generate a unique name for the object`;
  return new ApiError(409, 'AlreadyExists', message, { ...taken.details, retryAfterSeconds: 1 });
}
