import { type Mutation, planted } from './mutation.ts';

/** Planted bugs in leases and in the locks that depend on them. */
export const LEASE_MUTATIONS: readonly Mutation[] = [
  planted('lease-ends-at-a-change-of-leader', {
    story: 'a new leader counts from the time of the grant instead of giving the full TTL again',
    profile: 'leases',
    file: 'storage/lease/deadlines.js',
    find: 'this.#add(id, lease.ttlSeconds, this.#inherited.fromMs);',
    replace: 'this.#add(id, lease.ttlSeconds, this.#inherited.fromMs - 1e3 - lease.ttlSeconds * 900);',
  }),
  planted('lease-deadlines-of-an-earlier-office', {
    story: 'a leader that was deposed and is re-elected keeps its old deadlines: renewals elsewhere do not count',
    profile: 'leases',
    file: 'member/background/lease-keeper.js',
    find: 'demote() {\n        this.#isPrimary = false;\n        this.#deadlines.demote();',
    replace: 'demote() {',
  }),
  planted('lease-revoked-by-an-old-leader', {
    story: 'etcd #12528, #15247: a deposed leader forwards a revocation to its successor, which has renewed the lease',
    profile: 'leases',
    file: 'member/composition/background.js',
    find: 'const data = encodeLogCommand(freshId(member), { case: "leaseRevoke", leaseRevoke: { ID } }); context.driver.append({ type: "normal", data });',
    replace:
      "void context.proposals.propose({ case: 'leaseRevoke', leaseRevoke: { ID } }, member.deadline()).catch(() => undefined);",
  }),
  planted('lease-renewed-by-an-old-leader', {
    story: 'etcd #15247: a renewal is acknowledged by a leader that does not ask whether it still is one',
    profile: 'leases',
    file: 'member/background/lease-keeper.js',
    find: 'await confirmLeadership(deadline);',
    replace: '',
  }),
  planted('lease-renewal-not-armed', {
    story: 'a renewal is acknowledged, but the deadline is not extended',
    profile: 'leases',
    file: 'storage/lease/deadlines.js',
    find: 'this.#wake(deadline, deadline.atMs);',
    replace: '',
  }),
  planted('lease-takes-a-detached-key', {
    story: 'a key that was put on another lease, or on none, is deleted with its first lease',
    profile: 'leases',
    file: 'storage/mvcc/store.js',
    find: 'if (before !== 0n)\n            this.#links.detach(before, name);\n        if (lease',
    replace: 'if (lease',
  }),
  planted('restored-without-leases', {
    story: 'leases are not persisted, so their keys never expire on a restarted member',
    profile: 'leases',
    file: 'storage/machine/restore.js',
    find: 'return lessor.grant(ID, TTL) === void 0;',
    replace: 'return ID !== TTL;',
  }),
  planted('lease-keys-forgotten', {
    story: 'a restored key is no longer attached to its lease',
    profile: 'leases',
    file: 'storage/mvcc/restore.js',
    find: 'store.link(key, id, fields.lease);',
    replace: 'keys.records.setLease(id, fields.lease);',
  }),
];
