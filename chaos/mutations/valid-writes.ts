import { type Mutation, planted } from './mutation.ts';

const COMMIT = 'apiserver/registry/commit.js';
const QUOTA_WRITER = 'apiserver/registry/quota-writer.js';
const NAMESPACE_LIFECYCLE = 'apiserver/admission/plugins/namespace-lifecycle.js';

/** Planted bugs in the verification of what a write depends on, and in the charges of quotas. */
export const VALID_WRITE_MUTATIONS: readonly Mutation[] = [
  planted('write-trusts-caches', {
    story: 'a transaction compares only its own key, so a lagging server erases a field that the CRD has gained',
    profile: 'stale-schemas',
    file: COMMIT,
    find: 'compares: own.concat(compares)',
    replace: 'compares',
  }),
  planted('write-sets-no-marker', {
    story: 'the deletion of a CRD leaves its marker as it is, so a lagging server still creates objects',
    profile: 'stale-containers',
    file: COMMIT,
    find: 'puts: marks.concat(puts)',
    replace: 'puts',
  }),
  planted('write-without-effect-unverified', {
    story: 'a lagging server prunes the only field of a patch, and acknowledges it as a write that changes nothing',
    profile: 'stale-schemas',
    file: COMMIT,
    find: 'if (verified.length === 0) return',
    replace: 'return',
  }),
  planted('write-ignores-namespace', {
    story: 'a create does not depend on its namespace, and enters one that is being deleted',
    profile: 'stale-containers',
    file: NAMESPACE_LIFECYCLE,
    find: 'dependencies: request.context.dependencies,',
    replace: '',
  }),
  planted('write-repeated-for-status', {
    story: 'a create depends on all of its namespace, so each status update calls the webhooks again',
    profile: 'stale-status',
    file: NAMESPACE_LIFECYCLE,
    find: 'metadata.uid',
    replace: 'metadata.resourceVersion',
  }),
  planted('write-outlives-crd-cleanup', {
    story: 'a CRD is released when a lagging cache shows none of its objects',
    profile: 'stale-containers',
    file: 'apiserver/controllers/crd-lifecycle.js',
    find: 'await cache.waitFresh();',
    replace: '',
  }),
  planted('quota-charge-unconditional', {
    story: 'a charge overwrites a usage that it has not read, so two servers take the same last unit',
    profile: 'stale-quotas',
    file: QUOTA_WRITER,
    find: 'changes.map(({ quota }) => quota.condition)',
    replace: '[]',
  }),
  planted('quota-unseen-is-not-charged', {
    story: 'a server whose cache lacks a new quota writes without a charge',
    profile: 'stale-quotas',
    file: QUOTA_WRITER,
    find: 'send({ compares: [selectionAt(place, cache.revision)], puts: [] })',
    replace: 'send({ compares: [], puts: [] })',
  }),
  planted('quota-returns-with-old-usage', {
    story: 'a removed limit is not charged, and returns before the controller has dropped its usage',
    profile: 'stale-quotas',
    file: 'apiserver/admission/quota-charge.js',
    find: '(hard[resource] ?? status.hard?.[resource])',
    replace: 'hard[resource]',
  }),
  planted('quota-recount-on-stale-cache', {
    story: 'the controller releases the charge of an object that its cache still lacks',
    profile: 'stale-quotas',
    file: 'workloads/controllers/core/resource-quota.js',
    find: 'cache.waitFresh()',
    replace: 'cache.ready()',
  }),
];
