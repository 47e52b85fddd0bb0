/** Disturbances that apply to the objects of any family. */
import { isTracked } from '../../../../workloads/controllers/batch/job-tracking.ts';
import type { Draw } from '../families/draw.ts';
import { registerAgain } from '../families/nodes.ts';
import { ALL_KINDS, type Body, type Kind } from '../kinds.ts';
import type { State } from '../state.ts';
import { create, type Disturbance, patch, remove, type Write } from '../steps.ts';
import { asManifest, type Form, unbound, withoutOwners } from './backups.ts';

type DrawDisturbance = (draw: Draw) => Disturbance;

/** The kinds in a backup, owners first. Those from `nodes` on describe the cluster, and stay. */
const SAVED = ALL_KINDS.slice(0, ALL_KINDS.indexOf('nodes'));
const FORMS = [asManifest, withoutOwners, unbound, unbound] as const;

/** Deletes everything, and restores all or most kinds one after the other. */
const restore: DrawDisturbance = (draw) => {
  const form = draw.one(...FORMS);
  const order = draw.one(SAVED, SAVED.toReversed(), draw.shuffled(SAVED));
  const kinds = drawPart(draw, order);
  return {
    name: `restore ${kinds.length} of ${SAVED.length} kinds ${form.name}, from ${kinds[0]}`,
    plan: (state) => [
      SAVED.flatMap((kind) => destroyAll(state, kind)),
      ...present(state, kinds).map((kind) => createAll(state, kind, form)),
    ],
  };
};

/** Like `restore`, but the controllers start afterwards. */
const restoreUnattended: DrawDisturbance = (draw) => {
  const form = draw.one(...FORMS);
  const kinds = drawPart(draw, SAVED.toReversed());
  return {
    name: `restore unattended ${kinds.length} of ${SAVED.length} kinds ${form.name}, from ${kinds[0]}`,
    isUnattended: true,
    plan: (state) => [
      SAVED.flatMap((kind) => destroyAll(state, kind)),
      kinds.flatMap((kind) => createAll(state, kind, form)),
    ],
  };
};

/** Deletes the objects of one kind and creates them again. Their dependents are orphaned, collected or stale. */
const recreate: DrawDisturbance = (draw) => {
  const form = draw.one(...FORMS);
  const order = draw.shuffled(SAVED);
  const way = draw.one('orphaning', 'orphaning', 'cascading', 'unattended');
  const adoptable: Form = (saved) => {
    const object = form(saved);
    if (object.metadata.ownerReferences === undefined) Object.assign(object.metadata, untracked(object));
    return object;
  };
  const orphan = (state: State, kind: Kind): readonly Write[] =>
    namesOf(state, kind).map((name) => remove(kind, name, { propagationPolicy: 'Orphan' }));
  return {
    name: `recreate ${way} ${form.name}: one kind`,
    isUnattended: way === 'unattended',
    plan: (state) =>
      present(state, order)
        .slice(0, 1)
        .flatMap((kind) => [
          (way === 'orphaning' ? orphan : destroyAll)(state, kind),
          createAll(state, kind, adoptable),
        ]),
  };
};

/** Removes all owners or finalizers, kind by kind, as `kubectl replace` with a plain manifest does. */
const strip: DrawDisturbance = (draw) => {
  const field = draw.one('ownerReferences', 'ownerReferences', 'finalizers');
  const order = draw.shuffled(SAVED);
  const stripAll = (state: State, kind: Kind): readonly Write[] =>
    state
      .sorted(kind)
      .filter(({ metadata }) => metadata[field] !== undefined)
      .map((object) => patch(kind, object.metadata.name, { metadata: { ...untracked(object), [field]: null } }));
  return {
    name: `strip ${field}`,
    isUnattended: draw.one(true, false),
    plan: (state) => order.map((kind) => stripAll(state, kind)).filter((writes) => writes.length > 0),
  };
};

/** Deletes the first node. It registers again, or its Pods are collected. */
const deleteNode: DrawDisturbance = (draw) => {
  const returns = draw.one(true, false);
  // A Service notices the loss at its next change.
  const touch = (state: State, node: string): readonly Write[] =>
    namesOf(state, 'services').map((name) => patch('services', name, { metadata: { labels: { node } } }));
  return {
    name: returns ? 'delete a node that returns' : 'delete a node',
    awaitsCollection: true,
    plan: (state) => [
      [remove('nodes', draw.scoped('node0'))],
      touch(state, 'deleted'),
      ...(returns ? [[registerAgain(draw)]] : []),
    ],
  };
};

export const DISTURBANCES: readonly DrawDisturbance[] = [restore, restoreUnattended, recreate, strip, deleteNode];

/**
 * Returns the metadata that removes the finalizers of a Job's Pod, for a write that leaves the Pod to be adopted.
 * Upstream removes an orphan's tracking finalizer in one worker, without a precondition, while another adopts the Pod
 * and adds the finalizer. The later write wins. Source: pkg/controller/job handleSingleOrphanPod.
 */
const untracked = (object: Body): Body => (isTracked(object) ? { finalizers: null } : {});

/** Returns all kinds, or every third time only most. Without ServiceAccounts, no Pod could be created. */
const drawPart = (draw: Draw, kinds: readonly Kind[]): readonly Kind[] =>
  draw.maybe(kinds.filter((kind) => kind === 'serviceaccounts' || draw.one(true, true, false))) ?? kinds;

/** Returns the saved objects of a kind. The defaults of a namespace are saved only if the scenario has labeled them. */
const savedOf = (state: State, kind: Kind): readonly Body[] =>
  state
    .sorted(kind)
    .filter(({ metadata }) => metadata.labels || !['default', 'kube-root-ca.crt'].includes(metadata.name));

const namesOf = (state: State, kind: Kind): readonly string[] =>
  savedOf(state, kind).map(({ metadata }) => metadata.name);

const present = (state: State, kinds: readonly Kind[]): readonly Kind[] =>
  kinds.filter((kind) => savedOf(state, kind).length > 0);

const createAll = (state: State, kind: Kind, form: Form): readonly Write[] =>
  savedOf(state, kind).map((object) => create(kind, object.metadata.name, form(object)));

/** Deletes objects without waiting for a controller or a kubelet. */
const destroyAll = (state: State, kind: Kind): readonly Write[] =>
  savedOf(state, kind).flatMap(({ metadata: { name, finalizers } }) => {
    const removal = remove(kind, name, { gracePeriodSeconds: 0, propagationPolicy: 'Background' });
    const release = finalizers ? [patch(kind, name, { metadata: { finalizers: null } })] : [];
    // In the other order, a Job might count the Pod, and other controllers might restore their finalizer.
    return kind === 'pods' ? [...release, removal] : [removal, ...release];
  });
