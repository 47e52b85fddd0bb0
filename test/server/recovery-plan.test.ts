import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from 'fast-check';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { utf8Bytes } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import { StoreError } from '../../base/store-error.ts';
import { memoryOfMember, startEmbeddedMember } from '../../embed/member.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { createMemoryNetwork } from '../../io/memory/network.ts';
import { nodeHost } from '../../server/host/node.ts';
import { nextRotationStep } from '../../server/master/recovery/catch-up.ts';
import { commitPlan } from '../../server/master/recovery/commit.ts';
import { findConsequences } from '../../server/master/recovery/consequences.ts';
import { summarizePlan } from '../../server/master/recovery/describe.ts';
import { combine, type Evidence, type KeyFiles } from '../../server/master/recovery/evidence.ts';
import { CONTROLLERS_PAUSE } from '../../server/master/recovery/pause.ts';
import { planGeneration, type Source } from '../../server/master/recovery/plan.ts';
import { readRecords, viewOf } from '../../server/master/recovery/point.ts';
import { findSettingsFault, planForArchive } from '../../server/master/recovery/prepare.ts';
import { firstRevision } from '../../server/master/recovery/revision.ts';
import { type FindFault, findMissingStores } from '../../server/master/recovery/settings.ts';
import { areAheadOf, findDeletedTokens } from '../../server/master/recovery/trust.ts';
import { initialSettings } from '../../server/master/settings/convert.ts';
import { reveal, transformersOf } from '../../server/master/settings/stored-secrets.ts';
import { beginGeneration, FIRST, supersedes } from '../../server/master/state/generation/generation.ts';
import {
  type Authorities,
  createAuthorities,
  digestOf,
  findKeyFaults,
  rotationStages,
} from '../../server/master/state/keys/authorities.ts';
import { fingerprintsOf } from '../../server/master/state/keys/fingerprints.ts';
import { openStages } from '../../server/master/state/keys/rotation.ts';
import { createSealKey } from '../../server/master/state/keys/sealing.ts';
import { compareSuccession } from '../../server/master/state/keys/succession.ts';
import { RECORDS } from '../../server/master/state/records.ts';
import { sealRecord } from '../../server/master/state/settings/record.ts';
import { addKey } from '../../server/master/state/settings/secret-keys.ts';
import { type ClusterSettings, NO_KEYS, type Values } from '../../server/master/state/settings/values.ts';
import { commit, fetchRecords, put, type Records } from '../../server/master/state/store.ts';
import { createLogger } from '../../server/process/log.ts';
import { archiveOn } from '../backup/kit.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const NOW_MS = Date.UTC(2027, 0);
const YEAR_MS = 365 * 86_400_000;
const KINDS = ['restore', 'recovery', 'resume'] as const;

const rotated = (old: Authorities, days: number): readonly Authorities[] =>
  rotationStages(old, { nowMs: NOW_MS + days * 86_400_000, sealKey: createSealKey() });
const FOUNDING = createAuthorities(NOW_MS);
const ONCE = rotated(FOUNDING, 1);
/** A cluster's keys at each stage of two rotations. */
const SUCCESSION = [FOUNDING, ...ONCE, ...rotated(ONCE[2] ?? FOUNDING, 2)];
const keysAt = (stage: number): Authorities => SUCCESSION[stage] ?? assert.fail();

const recordsOf = (values: Readonly<Record<string, unknown>>): Records =>
  new Map(
    Object.entries(values).map(([key, value]) => [
      key,
      { key, value: utf8Bytes(JSON.stringify(value)), createRevision: 5, modRevision: 5, version: 1, lease: 0n },
    ]),
  );

function planOf(
  source: Partial<Source>,
  records: Records,
  found: Partial<Evidence>,
  findFault: FindFault = async () => undefined,
) {
  const own = { kind: 'restore', keys: { place: '', authorities: FOUNDING }, settings: initialSettings({}) } as const;
  const point = { revision: 10, storeRevision: 10, records };
  const io = { nowMs: NOW_MS, random: new Prng(1), findFault };
  return planGeneration({ source: { ...own, ...source }, point, evidence: combine([found]) }, io);
}

test('the first revision is above all evidence, and two restores of one snapshot differ, whatever the clock shows', () => {
  const clock = fc.integer({ min: 0, max: Date.UTC(9999, 0) });
  fc.assert(
    fc.property(
      fc.array(clock, { maxLength: 200 }),
      clock,
      fc.integer({ min: 1000, max: 86_400_000 }),
      (earlier, nowMs, laterMs) => {
        const highest = earlier.reduce((revision, timeMs) => firstRevision(revision, timeMs) + 1e6, 300);
        const [one, other] = [firstRevision(highest, nowMs), firstRevision(highest, nowMs + laterMs)];
        assert.ok(Number.isSafeInteger(one) && one > highest && Math.abs(other - one) >= 250_000);
      },
    ),
    { seed: 1, numRuns: 500 },
  );
  assert.equal(firstRevision(300, NOW_MS), 7_884_000_000_000);
  assert.equal(firstRevision(7_884_000_000_300, NOW_MS + 1000), 7_884_000_250_000);
  assert.ok(firstRevision(300, NOW_MS + 500 * YEAR_MS) < 2 ** 52);
});

test('whatever the source and the order of the evidence, the newest CAs and all revocations remain', async () => {
  const copy = fc.record({ stage: fc.nat(SUCCESSION.length - 1), serials: fc.uniqueArray(fc.nat(9)) });
  const revoked = (serials: readonly number[]) =>
    serials.map((n) => ({ serial: `${n}`, user: 'u', expiresMs: NOW_MS + YEAR_MS }));
  const property = fc.asyncProperty(
    fc.constantFrom(...KINDS),
    copy,
    fc.array(copy, { maxLength: 3 }),
    async (kind, own, others) => {
      const files = [own, ...others].map(
        ({ stage, serials }): KeyFiles => ({
          place: '',
          authorities: keysAt(stage),
          revocations: revoked(serials),
          settings: undefined,
        }),
      );
      const records = recordsOf({
        [RECORDS.fingerprints.key]: fingerprintsOf({ authorities: FOUNDING }),
        [`${RECORDS.tokens.key}t`]: {},
      });
      const plan = await planOf({ kind, keys: { place: '', authorities: keysAt(own.stage) } }, records, { files });
      const newest = Math.max(own.stage, ...others.map(({ stage }) => stage));
      assert.equal(digestOf(plan.keys.authorities), digestOf(keysAt(newest)));
      assert.deepEqual(plan.revocations, revoked([...new Set([own, ...others].flatMap(({ serials }) => serials))]));
      assert.deepEqual([plan.foreignKeys, plan.deletedTokens], [[], newest >= 3 ? ['t'] : []]);
      assert.equal(plan.rotation?.stage, [undefined, 0, 1][newest % 3]);
      if (plan.rotation === undefined) return;
      const last = openStages(plan.rotation, keysAt(newest)['seal.key'])?.at(-1) ?? assert.fail();
      assert.deepEqual(
        findKeyFaults((name) => last[name as keyof Authorities]),
        [],
      );
      assert.ok(!last['ca.crt'].includes(keysAt(newest - (newest % 3))['ca.crt']));
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 40 });
});

test('a finished rotation succeeds a later one that still trusts the replaced CA', () => {
  assert.deepEqual(
    rotated(FOUNDING, 9).map((rival) => compareSuccession(keysAt(3), rival) > 0),
    [true, true, false],
  );
});

test('of two sets with the same CAs, the one that fits the point is used', async () => {
  const keys = { place: '', authorities: { ...keysAt(3), 'seal.key': createSealKey() } };
  const files = [{ place: 'archive', authorities: keysAt(3), revocations: [], settings: undefined }];
  const records = recordsOf({ [RECORDS.fingerprints.key]: fingerprintsOf({ authorities: keysAt(3) }) });
  const plan = await planOf({ keys }, records, { files });
  assert.deepEqual([plan.keys.place, plan.foreignKeys], ['archive', []]);
});

test('an archive of release 0.2.0, which has keys but no settings, gets the defaults', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  mkdirSync(join(folder.path, 'planned-settings', 'pki'), { recursive: true });
  const archive = archiveOn(new MemoryStore());
  const timeline = await archive.claim({ number: 1, cluster: 'c', createdMs: 0, parent: 0 });
  const files = new Map(Object.entries(FOUNDING).map(([name, text]) => [`master/${name}`, utf8Bytes(text)]));
  const planner = { archive, timeline, files, host: nodeHost, scratch: folder.path };
  const none = async function* () {};
  const plan = await planForArchive({ revision: 1, storeRevision: 1, under: none, range: none }, planner);
  assert.equal(await findSettingsFault(plan ?? assert.fail(), planner), undefined);
  assert.deepEqual(readdirSync(folder.path), [], 'the files of an interrupted plan are gone too');
});

test('CAs that an archive without keys has replaced are reported as an unfinished rotation', async () => {
  const values = recordsOf({ [RECORDS.rotation.key]: { stage: 2, digests: ONCE.map(digestOf), sealed: '' } });
  const history = { place: 'timeline 1', head: { revision: 20 }, fromRevision: 1, values, isComplete: false };
  const plan = await planOf({}, new Map(), { histories: [{ ...history, deleted: new Set() }] });
  assert.match(plan.warnings.join(), /timeline 1 has rotated the CAs/);
  assert.equal(plan.rotation?.stage, 0);
});

test('masters that learn late of newer CAs rotate to them', () => {
  for (const [own, newest, expected] of [
    [0, 0, undefined],
    [0, 2, 'rotate'],
    [1, 3, 'rotate'],
    [2, 2, undefined],
    [2, 3, 'finish'],
    [2, 6, 'finish'],
    [3, 6, 'rotate'],
  ] as const) {
    const step = nextRotationStep(keysAt(own), keysAt(newest));
    assert.equal(step && (step.isFinal ? 'finish' : 'rotate'), expected, `${own} to ${newest}`);
    if (expected === 'rotate') assert.equal(step?.next?.['ca.key'], keysAt(newest)['ca.key']);
  }
});

test('a join token that was deleted after the point stays deleted', () => {
  const [token, mark] = [`${RECORDS.tokens.key}t`, `${RECORDS.registeredTokens.key}t`];
  const [issued, preshared] = [{ [token]: {} }, { [token]: { sealedProofKey: 'k' }, [mark]: '' }];
  for (const [point, later, deleted, isComplete, expected] of [
    [issued, {}, [], false, false],
    [issued, {}, [token], false, true],
    [issued, {}, [], true, true],
    [issued, issued, [], true, false],
    [preshared, {}, [], true, false],
    [preshared, { [mark]: '' }, [], true, true],
    [{}, { [mark]: '' }, [token], false, true],
    [{}, preshared, [], true, false],
  ] as const) {
    const history = { place: '', head: { revision: 20 }, fromRevision: 1, values: recordsOf(later), isComplete };
    const evidence = combine([{ histories: [{ ...history, deleted: new Set(deleted) }] }]);
    assert.deepEqual(findDeletedTokens(recordsOf(point), evidence), expected ? ['t'] : []);
  }
});

const settingsOf = (version: number, values: Values, keys = NO_KEYS): ClusterSettings => ({
  version,
  values,
  keys,
  pinned: [],
});

function planSettings(
  point: ClusterSettings,
  newest: ClusterSettings,
  how: Partial<Source> & { isSealed?: boolean } = {},
) {
  const sealKey = FOUNDING['seal.key'];
  const records = recordsOf({ [RECORDS.settings.key]: sealRecord({ current: point }, { seen: undefined, sealKey }) });
  const keys = { place: '', authorities: FOUNDING };
  const findFault: FindFault = (settings) =>
    findSettingsFault({ settings, keys }, { host: nodeHost, scratch: tmpdir() });
  return planOf({ ...how, settings: newest }, records, { sealKeys: how.isSealed ? [] : [sealKey] }, findFault);
}

const providers = (...names: readonly string[]): Values => {
  const keys = names.map((name) => ({ name, secret: Buffer.alloc(32, name).toString('base64') }));
  const resources = [{ resources: ['secrets'], providers: [{ aesgcm: { keys } }] }];
  const config = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources };
  return { 'encryption-provider-config': [{ content: JSON.stringify(config) }] };
};

test('settings of the data go back, and those of operation stay unless the point cannot start with them', async () => {
  const base = {
    'etcd-prefix': '/registry',
    'service-cluster-ip-range': '10.96.0.0/12',
    'service-node-port-range': '30000-32767',
    'service-account-issuer': 'https://a',
  };
  const upgraded = { 'kubernetes-release': '1.37', 'feature-gates': 'HPAGeneration=false' };
  const operation = { 'anonymous-auth': 'false', 'backup-keep-all': '168h' };
  const source = { 'backup-url': 'file:///a', 'etcd-servers-overrides': '/events#https://a:1' };
  const managed = { 'secrets-encryption': 'true' };
  const rows: readonly (readonly [Values, Values, Parameters<typeof planSettings>[2], Values, warnings: number])[] = [
    [{}, { ...upgraded, ...operation }, {}, operation, 0],
    [{}, { ...upgraded, ...operation }, { isSealed: true }, operation, 1],
    [operation, {}, {}, {}, 0],
    [source, source, {}, {}, 0],
    [source, {}, { kind: 'recovery' }, source, 0],
    [{}, { ...operation, 'enable-admission-plugins': 'OfALaterRelease' }, {}, operation, 1],
    [{}, managed, {}, managed, 0],
    [managed, providers('a'), {}, managed, 0],
    [providers('a'), managed, {}, providers('a'), 1],
  ];
  for (const [i, [point, newest, how, expected, warnings]] of rows.entries()) {
    const plan = await planSettings(settingsOf(1, { ...base, ...point }), settingsOf(2, { ...base, ...newest }), how);
    assert.deepEqual([i, plan.settings.values, plan.warnings.length], [i, { ...base, ...expected }, warnings]);
  }
  const split = settingsOf(1, { 'etcd-servers-overrides': '/events#https://a:1,/pods#https://a:1' });
  assert.match(findMissingStores(split, {}) ?? '', /kept \/pods in other stores/);
  assert.equal(findMissingStores(split, { 'etcd-servers-overrides': null }), undefined);
});

test('the Secrets of the point and of later times are readable, even if two timelines gave their keys one name', async () => {
  const managed = (version: number) => settingsOf(version, {}, { ...addKey(NO_KEYS), writing: 'key1' });
  const secrets = (settings: ClusterSettings) => transformersOf(settings)({ group: '', resource: 'secrets' });
  for (const [point, newest] of [
    [settingsOf(1, providers('a')), settingsOf(2, providers('b'))],
    [managed(1), managed(2)],
  ] as const) {
    const { settings } = await planSettings(point, newest);
    for (const writer of [point, newest])
      assert.equal(
        String(reveal(secrets(settings), secrets(writer).toStorage(Buffer.from('v'), 'k'), 'k')?.value),
        'v',
      );
  }
});

test('every record of the masters is defined in the table that says what a restore does with it', () => {
  const root = join(import.meta.dirname, '../../../server');
  const defining = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .filter((name) => /['`]\/keelson\/(?!v1\/)|MASTERS_PREFIX(?: \+|\})/.test(readFileSync(join(root, name), 'utf8')));
  assert.deepEqual(defining, ['master/state/records.ts']);
});

test('a cluster that has continued beside its successor can still be resumed', async () => {
  const successor = beginGeneration([], { nowMs: NOW_MS, random: new Prng(2), formerUrls: [] });
  const records = recordsOf({ [RECORDS.generation.key]: { ...FIRST, outlived: [successor.id] } });
  const plan = await planOf({ kind: 'resume' }, records, { generations: [successor] });
  assert.deepEqual([plan.successors, supersedes(plan.generation, successor)], [[successor], true]);
});

test('a plan names the unfinished change that it drops', async () => {
  const current = { ...initialSettings({}), version: 1, values: { 'backup-url': 'file:///archive' } };
  const change = { ...current, version: 2, values: { ...current.values, 'anonymous-auth': 'false' } };
  const record = sealRecord({ current, change }, { seen: undefined, sealKey: FOUNDING['seal.key'] });
  const files = [{ place: '', authorities: FOUNDING, revocations: [], settings: undefined }];
  for (const kind of KINDS) {
    const plan = await planOf({ kind, settings: current }, recordsOf({ [RECORDS.settings.key]: record }), { files });
    const expected =
      kind === 'restore' ? ['an unfinished change of anonymous-auth is dropped; repeat its command'] : [];
    assert.deepEqual(summarizePlan(plan).warnings, expected, kind);
  }
});

test('keys are ahead of a store exactly if they come later in the succession', () => {
  for (const stored of SUCCESSION.keys()) {
    const begun = stored - ((stored + 2) % 3);
    const rotation = { stage: stored - begun, digests: SUCCESSION.slice(begun, begun + 3).map(digestOf) };
    const records = recordsOf({
      [RECORDS.fingerprints.key]: fingerprintsOf({ authorities: keysAt(stored - (stored % 3)) }),
      ...(stored > 0 && { [RECORDS.rotation.key]: rotation }),
    });
    for (const [own, keys] of SUCCESSION.entries())
      assert.equal(areAheadOf(records, keys), own > stored, `${own} and ${stored}`);
  }
});

test('no generation begins with an unprotected volume, after a crash at any write or on a full store', async (t) => {
  const place = { name: 'm1', dataDir: '/m1', clientUrl: 'http://127.0.0.1:0', memory: memoryOfMember() };
  const logger = createLogger({ level: 'error', format: 'json', outputs: ['stderr'] }, {});
  const member = await startEmbeddedMember(place, ['m1'], { network: createMemoryNetwork(), logger, io: {} });
  t.after(() => member.close());
  await member.ready;
  const key = '/registry/persistentvolumes/a';
  const spec = { persistentVolumeReclaimPolicy: 'Delete', claimRef: { namespace: 'a', name: 'a', uid: 'gone' } };
  const release = () => commit(member.kv, [put(key, JSON.stringify({ metadata: { name: 'a' }, spec }))]);
  const begin = async (failing = 0, code: StoreError['code'] = 'STOPPED'): Promise<boolean> => {
    const store = await viewOf(member.kv);
    const records = await readRecords(store.under);
    const plan = { ...(await planOf({}, records, {})), point: { ...store, records } };
    const forecast = await findConsequences(plan, { host: nodeHost, store, originOf: () => undefined }, {});
    let count = 0;
    const txn: KvClient['txn'] = (...call) =>
      ++count === failing ? Promise.reject(new StoreError(code, 'injected')) : member.kv.txn(...call);
    const kv = { txn, deleteRange: member.kv.deleteRange.bind(member.kv) } as KvClient;
    return commitPlan({ kv, raiseRevision: async () => undefined }, { ...plan, forecast });
  };
  const observe = async () => {
    const records = await fetchRecords(member.kv, [{ key }, CONTROLLERS_PAUSE]);
    return { isKept: Buffer.from(records.get(key)?.value ?? []).includes('Retain'), isPaused: records.size > 1 };
  };
  for (const failing of [1, 2, 3]) {
    const revision = await release();
    await assert.rejects(begin(failing), /injected/);
    assert.equal((await viewOf(member.kv)).revision, revision, 'the next plan has the same point');
    assert.ok(await begin());
    assert.deepEqual(await observe(), { isKept: true, isPaused: false });
  }
  await release();
  assert.ok(await begin(2, 'NO_SPACE'));
  assert.deepEqual(await observe(), { isKept: false, isPaused: true });
});
