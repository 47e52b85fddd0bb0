import { type Mutation, planted } from './mutation.ts';

/** Planted bugs in the leadership of the controllers. */
export const CONTROLLER_MUTATIONS: readonly Mutation[] = [
  planted('controllers-write-without-fence', {
    story: 'a replaced leader writes until its next renewal fails, so a Job gets a second Pod',
    profile: 'workloads',
    file: 'apiserver/store/object-store.js',
    find: '[...request.compare, isAt(leader.key, leader.revision)]',
    replace: 'request.compare',
  }),
];
