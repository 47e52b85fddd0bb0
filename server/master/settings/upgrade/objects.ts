/** Surveys and tidies the stored objects. It works on the store, where the API of neither release hides anything. */

import { resourceName } from '../../../../apiserver/accounts/parties.ts';
import type { Node } from '../../../../apiserver/api/core/node.ts';
import type { ResourceDefinition } from '../../../../apiserver/registry/definition.ts';
import { groupResource } from '../../../../apiserver/registry/object-meta.ts';
import { bytesForStore, decodeUnconverted } from '../../../../apiserver/registry/stored-form.ts';
import type { KubeObject } from '../../../../apiserver/scheme/json.ts';
import { groupBy } from '../../../../apiserver/scheme/lists.ts';
import { withKeys } from '../../../../apiserver/scheme/pending-key.ts';
import { resourcePrefix } from '../../../../apiserver/store/keys.ts';
import { pagesUnder } from '../../../../apiserver/store/pages.ts';
import {
  builtInResources,
  type CheckOptions,
  decrypted,
  unreadableText,
} from '../../../../apiserver/store-check/stored-resources.ts';
import { bytesOf, utf8Text } from '../../../../base/bytes.ts';
import { createFailure } from '../../../../config/usage-error.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  type KeyValue,
  type RequestOp,
} from '../../../../proto/gen/etcd.ts';
import { CALL } from '../../../host/limits.ts';
import { unchangedSince } from '../../state/store.ts';
import { blocker, type Finding } from './finding.ts';
import { UPGRADE_LIMITS } from './limits.ts';
import { type FindLoss, goesBack, type Loss, lossFinderOf, type Transition } from './losses.ts';
import { findOldRuntime, findSkew } from './skew.ts';

/** The objects of a cluster that changes its release. */
export interface Objects extends CheckOptions, Transition {
  /** Returns the store that has a kind. */
  readonly storeOf: (kind: ResourceDefinition) => KvClient;
}

interface CheckedKind {
  readonly kind: ResourceDefinition;
  readonly findLoss: FindLoss | undefined;
}

/** An object from which the change removes something that no user has asked for. */
export interface Leftover extends CheckedKind {
  readonly key: string;
  /** What is removed, in the same words for similar objects. */
  readonly what: string;
}

export interface Survey {
  /** The objects that prevent the change, and the kubelets that do. */
  readonly blockers: readonly Finding[];
  readonly warnings: readonly Finding[];
  readonly leftovers: readonly Leftover[];
}

/** Reads the nodes, and all objects that may use something that goes away. Errors: StoreError. */
export async function surveyObjects(objects: Objects): Promise<Survey> {
  const blockers: Finding[] = [];
  const warnings: Finding[] = [];
  const leftovers: Leftover[] = [];
  for (const [kind] of builtInResources().values()) {
    const checked = { kind, findLoss: lossFinderOf(kind, objects) };
    if (checked.findLoss === undefined && kind.kind !== 'Node') continue;
    const prefix = resourcePrefix(objects.prefix, kind);
    for await (const { values } of pagesUnder(objects.storeOf(kind), prefix, { limit: UPGRADE_LIMITS.pageObjects })) {
      for (const stored of values) {
        const subject = `${resourceName(kind)} ${utf8Text(bytesOf(stored.key.slice(prefix.length)))}`;
        const { object, loss, problem } = await examine(objects, checked, stored);
        // A revision stays intact, and only a rollback to it would lose the field.
        if (loss?.type === 'used' && kind.kind === 'ControllerRevision')
          warnings.push({
            severity: 'warning',
            type: 'object',
            subject,
            message: `do not roll back to it: ${problem}`,
          });
        else if (problem !== undefined) blockers.push(blocker('object', subject, problem));
        else if (loss !== undefined) leftovers.push({ ...checked, key: stored.key, what: describeLeftover(loss) });
        if (object && kind.kind === 'Node')
          for (const finding of checkNode(object as unknown as Node, subject, objects))
            (finding.severity === 'blocker' ? blockers : warnings).push(finding);
      }
    }
  }
  return { blockers, warnings, leftovers };
}

/**
 * Yields the findings for a node whose kubelet or runtime does not fit the new release. A change toward the version of
 * a node that is unsupported already is no finding, because it only helps.
 */
function* checkNode(node: Node, subject: string, transition: Transition): Iterable<Finding> {
  const skew = findSkew(node, transition.to.release);
  if (skew !== undefined && skew.isTooOld !== goesBack(transition)) yield blocker('kubelet', subject, skew.message);
  const runtime = findOldRuntime(node, transition.to.release);
  if (runtime !== undefined && !goesBack(transition))
    yield { severity: runtime.works ? 'warning' : 'blocker', type: 'kubelet', subject, message: runtime.message };
}

interface Examined {
  readonly object?: KubeObject;
  readonly loss?: Loss | undefined;
  /** Why the object prevents the change. */
  readonly problem?: string;
}

async function examine(objects: Objects, { kind, findLoss }: CheckedKind, stored: KeyValue): Promise<Examined> {
  const read = await decrypted(kind, stored, objects)
    .then((value) => decodeUnconverted(kind, value))
    .catch(unreadableText);
  if (typeof read === 'string') return { problem: `it cannot be checked: ${read}` };
  const { object, unknown } = read;
  const loss = findLoss?.(object);
  if (loss?.type === 'used') {
    const lacked = loss.fields.length === 0 ? 'this kind' : listFields(loss.fields);
    return { object, loss, problem: `Kubernetes ${objects.to.release} does not support ${lacked}` };
  }
  if (loss?.type === 'filled' && unknown.length > 0)
    return { object, problem: `it must be rewritten, which would lose its unknown ${listFields(unknown)}` };
  return { object, loss };
}

function listFields(fields: readonly string[]): string {
  const rest = fields.length - UPGRADE_LIMITS.namedFields;
  return fields.slice(0, UPGRADE_LIMITS.namedFields).join(', ') + (rest > 0 ? ` and ${rest} more fields` : '');
}

function describeLeftover(loss: Loss): string {
  if (loss.type === 'published') return 'it belongs to the API servers, and is deleted';
  const fields = new Set(loss.fields.map((field) => field.replace(/\[\d+\]/g, '[]')));
  return `default or status fields are removed: ${listFields([...fields])}`;
}

/** Returns one note for each group of similar leftovers. */
export const summarizeLeftovers = (leftovers: readonly Leftover[]): readonly Finding[] =>
  [...groupBy(leftovers, ({ kind, what }) => `${resourceName(kind)} ${what}`).values()].flatMap((all) =>
    all.slice(0, 1).map(({ kind, what }) => ({
      severity: 'note',
      type: 'object',
      subject: `${resourceName(kind)} (${all.length})`,
      message: what,
    })),
  );

/** Removes the leftovers. No API server may still serve the old release. Errors: ExitError; StoreError. */
export async function removeLeftovers(objects: Objects, leftovers: readonly Leftover[]): Promise<void> {
  for (let i = 0; i < leftovers.length; i += UPGRADE_LIMITS.writeBatch)
    await Promise.all(leftovers.slice(i, i + UPGRADE_LIMITS.writeBatch).map((one) => removeLeftover(objects, one)));
}

async function removeLeftover(objects: Objects, leftover: Leftover): Promise<void> {
  const { kind, key } = leftover;
  const kv = objects.storeOf(kind);
  for (let attempt = 1; attempt <= UPGRADE_LIMITS.writeAttempts; attempt++) {
    const [stored] = (await kv.range({ ...EMPTY_RANGE_REQUEST, key }, CALL)).kvs.map(decodeKeyValue);
    if (stored === undefined) return;
    const { loss, problem } = await examine(objects, leftover, stored);
    if (problem !== undefined) throw createFailure(`${key}: ${problem}`);
    if (loss === undefined) return;
    const success = [await operationFor(objects, kind, { stored, loss })];
    if ((await kv.txn({ compare: [unchangedSince(key, stored.modRevision)], success, failure: [] }, CALL)).succeeded)
      return;
  }
  throw createFailure(`cannot update ${key}, because another program keeps changing it`);
}

async function operationFor(
  { transformerOf }: Objects,
  kind: ResourceDefinition,
  { stored: { key, lease }, loss }: { readonly stored: KeyValue; readonly loss: Loss },
): Promise<RequestOp> {
  if (loss.type !== 'filled')
    return { request: { case: 'requestDeleteRange', requestDeleteRange: { ...EMPTY_DELETE_RANGE_REQUEST, key } } };
  const value = await withKeys(() => transformerOf(groupResource(kind)).toStorage(bytesForStore(kind, loss.rest), key));
  return { request: { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key, lease, value } } };
}
