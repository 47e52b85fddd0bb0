import { type Mutation, planted } from './mutation.ts';

const profile = 'degraded-master';

/** Planted bugs with which nothing wrong is stored, but a client stops making progress. */
export const PROGRESS_MUTATIONS: readonly Mutation[] = [
  planted('degraded-master-keeps-controllers', {
    story: "a master with a hung disk keeps renewing the controllers' lease",
    profile,
    file: 'apiserver/controller-runner/leadership.js',
    find: 'this.#quorum?.isLost',
    replace: 'false',
  }),
  planted('degraded-clock-expires-leases', {
    story: 'a leader with a fast clock keeps leading, and expires leases that are renewed in time',
    profile,
    file: 'member/background/fitness.js',
    find: 'if (this.#hasWrongRate)',
    replace: 'if (false)',
  }),
  planted('degraded-master-keeps-clients', {
    story: 'the balancer keeps the connections to a frozen master',
    profile,
    file: 'server/balance/readiness.js',
    find: 'socket.destroy();',
    replace: ';',
  }),
  planted('degraded-clock-runs-controllers', {
    story: 'the controllers stay on a master with a wrong clock',
    profile,
    file: 'apiserver/controller-runner/leadership.js',
    find: 'void this.#checkClock();',
    replace: '',
  }),
  planted('degraded-leader-keeps-leading', {
    story: 'a leader that is starved of CPU keeps leading while its heartbeats arrive',
    profile,
    file: 'member/background/fitness.js',
    find: 'ownMs >= this.#slowMs',
    replace: 'false',
  }),
  planted('degraded-connection-kept', {
    story: 'members wait for TCP to give up connections that a firewall has forgotten',
    profile,
    file: 'member/peers/link.js',
    find: 'this.#watchSilence(connection);',
    replace: ';',
  }),
];
