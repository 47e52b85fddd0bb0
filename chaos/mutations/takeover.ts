import { type Edit, type Mutation, planted } from './mutation.ts';

const plant = (name: string, bug: { readonly story: string } & Edit): Mutation =>
  planted(`takeover-${name}`, { ...bug, profile: 'takeover' });

/** Planted bugs in the takeover from etcd. */
export const TAKEOVER_MUTATIONS: readonly Mutation[] = [
  plant('without-drain', {
    story: 'the members switch without the revisions that etcd accepted just before the fence',
    file: 'takeover/epoch.js',
    find: 'this.#catchUp().then(',
    replace: 'Promise.resolve().then(',
  }),
  plant('forgets-last-leases', {
    story: 'the members switch without the leases that etcd granted just before the fence',
    file: 'takeover/epoch.js',
    find: '.then(() => this.#copier.copyLeases())',
    replace: '',
  }),
  plant('lifts-current-fence', {
    story: 'the fence of an epoch is lifted while that epoch can still switch',
    file: 'takeover/fence.js',
    find: 'alarm.memberID < current',
    replace: 'true',
  }),
  plant('reads-fenced-etcd', {
    story: 'a member that has missed the switch trusts the revision of the fenced etcd',
    file: 'member/clients/upstream.js',
    find: 'await this.#member.readBarrier(deadline);',
    replace: '',
  }),
  plant('keeps-old-deadlines', {
    story: 'after the switch, leases expire as if etcd had never renewed them, or not at all',
    file: 'member/member-events.js',
    find: 'applied.outcome.type === "switched"',
    replace: 'false',
  }),
];
