import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Command } from 'commander';
import type { Fault } from '../../apiserver/store/unreadable.ts';
import { addCommands } from '../../cli/program.ts';
import { formatStatus } from '../../cli/status/text.ts';
import { locateApiServers } from '../../server/master/state/registration.ts';
import { commandsIn } from '../../server/master/status/advice.ts';
import { findNotes, findProblems } from '../../server/master/status/diagnose.ts';
import type { MemberStatus, Observation } from '../../server/master/status/observation.ts';
import { PROBLEMS, type ProblemKind } from '../../server/master/status/problems.ts';

const NOW_MS = Date.parse('2030-01-01');
const backup = { timeline: 1, revision: 5, lagSeconds: 60, failing: false, conflict: false };
const api = { url: 'https://m1:6443', master: 'm1', ready: true, responds: true };
const failure = { server: 'm1', isFailing: false, lastFailure: 'out of memory', skipped: [] };
const authors = [{ name: 'user \u001b[2J\nalice', sizeBytes: 9e7 }];
const memory = { resource: 'memory', usedShare: 0.8, rejects: 'most', authors } as const;
const store = { resource: 'store', usedShare: 0.86, rejects: 'heaviest', authors: [] } as const;
const gap = { subject: 'alarms', reason: 'permission denied', failed: true };

/** Every value is just within its threshold, and the clock of the command's machine is wrong. */
const HEALTHY: Observation = {
  clusterId: 'c',
  leader: 'm1',
  revision: 5,
  alarms: [],
  apiServers: [api],
  backup,
  members: ['1', '2', '3'].map((id) => ({
    name: `m${id}`,
    id,
    clientUrls: [],
    leaderId: '1',
    keelsonVersion: '1.0.0',
    backup,
    quotaShare: 0.8,
    followerLag: { 2: 5_000 },
    clockOffsetSeconds: 100,
    role: id === '1' ? 'leader' : 'follower',
    certificate: { name: 'ca.crt', expires: '2030-01-31' },
    restarts: [{ part: 'apiserver', count: 1, secondsAgo: 600 }],
  })),
  controllers: { leader: 'm1', failures: [failure] },
  notChecked: [{ ...gap, failed: false }],
};

const WITHOUT_BACKUP: Observation = {
  ...HEALTHY,
  backup: undefined,
  members: HEALTHY.members.map((each) => ({ ...each, backup: undefined })),
};

const member = (change: Partial<MemberStatus>, name = 'm2'): Partial<Observation> => ({
  members: HEALTHY.members.map((each) => (each.name === name ? { ...each, ...change } : each)),
});
const failing = member({ failingReconcilers: ['files'] });
const controllers = (change: object): Partial<Observation> => ({
  controllers: { leader: 'm1', failures: [{ ...failure, ...change }] },
});

const withoutKms = { ...api, ready: false, kmsProblem: 'sealed' };
const unreadable = (fault: Fault) => ({ unreadable: { count: 1, objects: [{ key: '/a', reason: '', fault }] } });
const rejection = (readers: readonly string[]): Partial<Observation> => ({
  ...unreadable('missing-key'),
  apiServers: [withoutKms],
  rejectedKeys: [{ provider: 'vault', keyId: 'k1', readers, rejecters: ['m1'], isProposed: false }],
});

const CASES: readonly (readonly [Partial<Observation>, ProblemKind, string])[] = [
  [member({ role: 'down', error: 'refused' }), 'member-down', 'm2 is unreachable: refused'],
  [{ unlistedMaster: 'm4' }, 'member-down', 'm4, the master of this directory, is not a member'],
  [member({ role: 'down', isFrozen: true }), 'member-frozen', 'm2 accepts connections, but does not respond'],
  [{ ...member({ leaderId: null }), leader: null, notChecked: [gap] }, 'no-quorum', 'members have no leader'],
  [
    { generation: 2, otherGenerations: [{ number: 1, startedMs: 0, url: 'https://a' }] },
    'two-generations',
    '1 accepts writes too',
  ],
  [{ generation: 1, otherGenerations: [{ number: 2, startedMs: 1 }] }, 'two-generations', 'claims to replace it'],
  [member({ leaderId: null }), 'member-leaderless', 'm2 knows no leader'],
  [member({ disconnected: ['3'] }), 'peer-disconnected', 'm2 has no connection to m3'],
  [member({ readError: 'no answer' }), 'member-lagging', 'm2 cannot serve current data: no answer'],
  [member({ followerLag: { 3: 5_001 } }, 'm1'), 'member-lagging', 'm3 is 5001 entries behind'],
  [member({ hasShortage: true }), 'no-space', 'm2 is running out of space'],
  [member({ isDiskSlow: true }), 'slow-disk', 'the disk of m2'],
  [member({ name: '', role: 'down', isLearner: true }), 'learner', '2 is a learner'],
  [{ alarms: [{ member: 'm2', alarm: 'NOSPACE' }] }, 'no-space', 'm2 has the alarm NOSPACE'],
  [{ alarms: [{ member: 'm2', alarm: 'CORRUPT' }] }, 'corrupt', 'm2 has the alarm CORRUPT'],
  [member({ quotaShare: 0.81 }), 'quota', 'm2 uses 81 %'],
  [member({ clockOffsetSeconds: 89 }, 'm1'), 'clock-skew', 'm1 is 11 s behind'],
  [member({ isOpenByDefault: true }), 'member-open', 'without authentication'],
  [member({ keelsonVersion: '1.1.0' }), 'mixed-versions', '1.0.0 and 1.1.0'],
  [member({ backup: { ...backup, failing: true } }), 'backup-failing', 'm2 cannot use the archive'],
  [member({ backup: { ...backup, conflict: true } }), 'backup-failing', 'm2 shares its archive'],
  [member({ backup: { ...backup, keyMissing: true } }), 'backup-unencrypted', 'cannot restore the cluster'],
  [member({ backup: { ...backup, keyMissing: true }, certificate: undefined }), 'backup-unencrypted', 'can read all'],
  [{ ...WITHOUT_BACKUP, lostArchive: true }, 'backup-ended', 'no backup since it was restored'],
  [
    { otherStores: [{ resources: ['pods'], endpoints: [], status: WITHOUT_BACKUP }] },
    'backup-missing',
    'the store for pods has no backup',
  ],
  [member({ backup: { ...backup, shared: false } }), 'backup-unshared', 'm2 does not see what the leader'],
  [member({ backup: { ...backup, shared: false, failing: true } }), 'backup-failing', 'm2 cannot use the archive'],
  [member({ backup: undefined }), 'backup-missing', 'm2 has no backup'],
  [{ backup: { ...backup, lagSeconds: 61 } }, 'backup-stale', 'the last 61 s'],
  [{ backup: { ...backup, revision: 0, broken: true } }, 'backup-broken', 'missing or damaged'],
  [{ backup: { ...backup, proof: { proven: false, ageSeconds: undefined } } }, 'backup-unproven', 'tried yet'],
  [{ backup: { ...backup, proof: { proven: false, ageSeconds: 86_400 } } }, 'backup-unproven', '24 h ago'],
  [{ backup: { ...backup, revision: 0 } }, 'backup-stale', 'nothing is archived yet'],
  [{ apiServers: [{ ...api, ready: false, responds: false }] }, 'apiserver-down', 'of m1 is unreachable'],
  [{ apiServers: [{ ...api, ready: false, error: 'etcd' }] }, 'apiserver-not-ready', 'of m1 is not ready: etcd'],
  [
    { apiServers: [{ ...api, shortages: [memory] }] },
    'memory-shortage',
    'of m1 is short of memory .80 % used., so .*lists.* rejected; caused by user %1B.2J%0Aalice .90 MB.',
  ],
  [
    { apiServers: ['m1', 'm2'].map((master) => ({ ...api, master, shortages: [store] })) },
    'store-shortage',
    '86 % used, reported by m1, m2., so growth by the heaviest users is rejected; no user or namespace stands out',
  ],
  [member({ restarts: [{ part: 'apiserver', count: 2, secondsAgo: 9 }] }), 'part-restarting', 'of m2 exited 9 s ago'],
  [{ controllers: { leader: null, failures: [] } }, 'no-controllers', 'no API server runs'],
  [controllers({ isFailing: true }), 'controllers-failing', 'of m1 keep failing: out of memory'],
  [controllers({ skipped: [{ controller: 'job', object: 'jobs a/b' }] }), 'skipped-object', 'job of m1 skips jobs a/b'],
  [{ missingRoutes: [{ server: 'm1', service: 'a/b', reason: 'timeout' }] }, 'no-route-to-pods', 'm1 has no route'],
  [{ unreadable: { count: 2, objects: [] } }, 'unreadable-objects', 'unreadable: 2'],
  [member({ certificate: { name: 'a', expires: '2030-01-30' } }), 'certificate', 'm2 is valid only until 2030-01-30'],
  [unreadable('damaged'), 'unreadable-objects', 'unreadable: 1'],
  [unreadable('unavailable'), 'kms-unavailable', '/a cannot be read until'],
  [unreadable('missing-key'), 'key-missing', 'lacks the key of /a'],
  [{ ...unreadable('unavailable'), apiServers: [withoutKms] }, 'kms-unavailable', 'on m1: sealed'],
  [rejection([]), 'key-missing', 'vault rejects the key "k1" on m1'],
  [rejection(['m2']), 'kms-differs', 'on m1, but not on m2'],
  [{ controllers: { leader: 'm1', isPaused: true, failures: [] } }, 'controllers-paused', 'are paused'],
  [member({ role: 'down', error: 'untrusted', isUntrusted: true }), 'member-down', 'untrusted'],
  [
    {
      nodes: {
        count: 3,
        notReady: ['n1', 'n2'].map((name) => ({ name, health: 'silent', isCordoned: false })),
        outdated: [],
      },
    },
    'nodes-down',
    '2 of 3 nodes are not ready: n1, n2',
  ],
  [{ kubelets: { areVerified: false, invalid: ['n1'], unknown: [] } }, 'kubelets-unverified', 'do not verify'],
  [{ kubelets: { areVerified: true, invalid: ['n1'], unknown: [] } }, 'kubelet-certificate', 'fail on n1'],
  [{ unenforcedPolicies: { addons: ['coredns', 'flannel'] } }, 'policies-unenforced', 'not enforced'],
  [
    { nodes: { count: 1, notReady: [], outdated: [], risks: [{ name: 'n1', risk: 'ContainerEscape' }] } },
    'node-unsafe',
    'on n1, containers can escape',
  ],
  [{ unlimitedTokens: ['0a1b2c3d'] }, 'token-unlimited', 'never expires'],
  [{ addons: [{ name: 'flannel', ready: 0, desired: 1, failure: 'fails' }] }, 'addon-failing', 'flannel fails'],
  [
    { blockingWebhooks: [{ name: 'a.b.c', configuration: 'a/b', resources: ['pods'], reason: 'refused' }] },
    'webhook-blocking',
    'a.b.c blocks the writes of pods',
  ],
  [{ unavailableApis: [{ name: 'v1.a.b', service: 'a/b', reason: 'refused' }] }, 'api-unavailable', 'v1.a.b'],
  [{ rotationStep: 2 }, 'ca-rotation', 'unfinished'],
  [{ rotationStep: 2, rotationAwaits: ['m3'] }, 'ca-rotation', 'at step 2 of 3, and waits for m3'],
  [{ rotationStep: 3, rotationStopped: 'm2 is not ready' }, 'ca-rotation', 'stopped at step 3 of 3: m2 is not ready'],
  [failing, 'reconciler-failing', 'files of m2 keeps failing: see its log'],
  [{ ...failing, reconcilerErrors: { m2: { files: 'EIO' } } }, 'reconciler-failing', 'files of m2 keeps failing: EIO'],
  [{ settingsProblems: [{ problem: 'it differs', remedy: 'undo it' }] }, 'settings', 'it differs'],
  [{ otherStores: [{ endpoints: [], resources: ['events'], error: 'gone' }] }, 'member-down', 'store for events: gone'],
  [{ notChecked: [gap] }, 'check-failed', 'cannot check alarms: permission denied'],
];

test('a healthy cluster has no problems', () => assert.deepEqual(findProblems(HEALTHY, NOW_MS), []));

for (const [change, kind, text] of CASES)
  test(`${kind}: ${text}`, () => {
    const found = findProblems({ ...HEALTHY, ...change }, NOW_MS).map((each) => `${each.kind}: ${each.problem}`);
    assert.match(found.join('\n'), new RegExp(`^${kind}: .*${text}.*$`));
  });

test('nothing is to be given up while another master may read it', () => {
  const oneDown = { ...unreadable('unavailable'), apiServers: [withoutKms, { ...api, master: 'm2' }] };
  for (const change of [oneDown, rejection(['m2']), unreadable('unavailable')])
    assert.doesNotMatch(JSON.stringify(findProblems({ ...HEALTHY, ...change }, NOW_MS)), /give-up|delete/);
});

test('a shell and the parser accept every advised command, and it selects the same master', async () => {
  const selection = { dataDir: "/srv/it's; (a), b. c" };
  const clusters = [...CASES.map(([change]) => change), { adoption: 'following' }, { adoption: 'abandoned' }] as const;
  const texts = clusters.map((change) => {
    const cluster = { ...HEALTHY, ...change };
    return formatStatus(cluster, findProblems(cluster, NOW_MS, selection), selection);
  });
  const commands = texts.flatMap(commandsIn);
  assert.deepEqual(texts.join('\n').match(/(?<!run (?:sudo )?)keelson \w+.*/g), null);
  assert.ok(commands.some((line) => line.startsWith('keelson cluster remove m2 --data-dir ')));
  for (const line of new Set(commands)) {
    const words = execFileSync('sh', ['-c', `printf '%s\\n' ${line}`], { encoding: 'utf8' })
      .split('\n')
      .slice(1, -1);
    const command = (await parse(words)) ?? assert.fail(line);
    // Setup knows only one directory.
    assert.equal(command.opts()['dataDir'], words[0] === 'setup' ? undefined : selection.dataDir, line);
  }
});

/** Returns the command that the words select, and does not run it. */
async function parse(words: readonly string[]): Promise<Command | undefined> {
  const [program, root] = [new Command(), new Command()];
  addCommands(program, () => undefined);
  let selected: Command | undefined;
  const disarm = (command: Command): Command => {
    command.exitOverride().commands.forEach(disarm);
    return command.action(() => {
      selected = command;
    });
  };
  // A new parent leaves out the hook of sudo.
  for (const command of program.commands) root.addCommand(disarm(command));
  await root.exitOverride().parseAsync(words, { from: 'user' });
  return selected;
}

test('a member with another CA is not to be started', () => {
  const error = 'self-signed certificate in certificate chain';
  const [found] = findProblems({ ...HEALTHY, ...member({ role: 'down', error, isUntrusted: true }) }, NOW_MS);
  assert.match(found?.remedy ?? '', /^it has another CA/);
});

test('the members of a replaced cluster are not to be started', () => {
  const found = findProblems({ ...HEALTHY, ...member({ role: 'down', isDisplaced: true }), leader: null }, NOW_MS);
  assert.equal(found.length, 2);
  for (const { remedy } of found) assert.match(remedy, /start no old member/);
});

test('every kind has a case, an alert rule and a row in the manual', () => {
  const read = (name: string): string =>
    readFileSync(join(import.meta.dirname, '../../../docs/operating', name), 'utf8');
  const [rules, page] = [read('prometheus-rules.yml'), read('monitoring.md')];
  assert.deepEqual(new Set(CASES.map(([, kind]) => kind)), new Set(Object.keys(PROBLEMS)));
  for (const [kind, { alert }] of Object.entries(PROBLEMS)) {
    assert.ok(alert === undefined || rules.includes(`- alert: ${alert}\n`), alert);
    assert.ok(page.includes(`| \`${kind}\` |${alert === undefined ? '' : ` \`${alert}\``} |`), kind);
  }
});

test('alarms that were not read are not reported as absent', () => {
  assert.doesNotMatch(formatStatus({ ...HEALTHY, notChecked: [gap] }, []), /No alarms/);
});

test('an adoption is shown until it is finished, and on the way back', () => {
  assert.match(formatStatus({ ...HEALTHY, adoption: 'following' }, []), /Adoption: etcd is still the store/);
  assert.match(formatStatus({ ...HEALTHY, adoption: 'stopped' }, []), /--export has stopped the API servers/);
  assert.doesNotMatch(formatStatus({ ...HEALTHY, adoption: 'adopted' }, []), /Adoption/);
});

test('a leader without a backup is not reported as silent', () => {
  const textOf = (change: Partial<MemberStatus>): string =>
    formatStatus({ ...HEALTHY, ...member({ ...change, backup: undefined }, 'm1'), backup: undefined }, []);
  assert.match(textOf({}), /The leader has no --backup-url/);
  assert.match(textOf({ role: 'down' }), /no status from a leader/);
});

test('the port of an unregistered master is assumed, unless it shares its host', () => {
  const members = ['a:2380', 'a:2390', '[::2]:2380'].map((host, i) => ({
    ID: BigInt(i),
    name: `m${i}`,
    peerURLs: [`https://${host}`],
    clientURLs: [],
    isLearner: false,
  }));
  assert.deepEqual(
    locateApiServers(members, new Map([['https://a:2380', { apiUrl: 'https://a:7443', storePrefix: '' }]])),
    {
      servers: [
        { url: 'https://a:7443', master: 'm0' },
        { url: 'https://[::2]:7443', master: 'm2', isPortAssumed: true },
      ],
      unknown: ['m1'],
    },
  );
});

test('two members are a note, and not a problem', () => {
  const two = { ...HEALTHY, members: HEALTHY.members.slice(0, 2) };
  assert.deepEqual(findNotes(two, NOW_MS), ['two members survive no failure; add a third']);
  assert.deepEqual([findProblems(two, NOW_MS), findNotes(HEALTHY, NOW_MS)], [[], []]);
});

test('a leader without its majority is reported as a lost quorum before it steps down', () => {
  const kindsWith = (change: Partial<MemberStatus>): ProblemKind[] => {
    const members = HEALTHY.members.map((each) => ({
      ...each,
      ...(each.name === 'm1' ? change : { role: 'down' as const }),
    }));
    return findProblems({ ...HEALTHY, members }, NOW_MS).map(({ kind }) => kind);
  };
  assert.deepEqual(kindsWith({ readError: 'no answer' }), ['no-quorum', 'member-down', 'member-down']);
  // The leader can read, so only this command cannot reach the others.
  assert.deepEqual(kindsWith({}), ['member-down', 'member-down']);
});

test('after a skipped release, every remedy names the member that the quorum does not need', () => {
  const members = HEALTHY.members.map((each) =>
    each.name === 'm3'
      ? { ...each, keelsonVersion: '0.8.0', leaderId: null, disconnected: ['1', '2'] }
      : { ...each, keelsonVersion: '0.6.0', disconnected: ['3'] },
  );
  const remedies = new Set(findProblems({ ...HEALTHY, members }, NOW_MS).map(({ remedy }) => remedy));
  assert.deepEqual(
    [...remedies],
    ['a rolling upgrade starts from 0.7.0: install that on m3 first, and stop no other member until all have a leader'],
  );
});
