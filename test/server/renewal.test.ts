import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { SimClock } from '../../chaos/sim/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { createCa, issueClient } from '../../pki/certificate.ts';
import { differences } from '../../server/apiserver/compare-credentials.ts';
import { renewalReconciler } from '../../server/master/keys/renewal.ts';
import { ensureLeaves, type Leaf, readPair, writePair } from '../../server/master/state/keys/leaves.ts';

const DAY_MS = 86_400_000;
const START_MS = Date.UTC(2030, 0, 1);
const root = await mkdtemp(join(tmpdir(), 'keelson-renewal-'));
after(() => rm(root, { recursive: true, force: true }));
const caPath = join(root, 'ca');
await writePair(caPath, createCa('ca', START_MS), nodeDisk);

const leafOf = (name: string): Leaf => ({
  path: join(root, name),
  caPath,
  subject: { commonName: name },
  hosts: ['10.0.0.1', '::1', 'master'],
});
const isIssued = async (leaf: Leaf, day: number): Promise<boolean> =>
  (await ensureLeaves([leaf], { clock: new SimClock(START_MS + day * DAY_MS), disk: nodeDisk })).issued.length > 0;

it('a certificate is issued in the last tenth of its lifetime and after the clock went back, but not beyond its CA', async () => {
  const rows = [
    [0, true],
    [328, false],
    [329, true],
    [330, false],
    [300, true],
    [3640, true],
    [3645, false],
  ] as const;
  for (const [day, expected] of rows) assert.equal(await isIssued(leafOf('dates'), day), expected, `day ${day}`);
});

it('a certificate is issued when it lacks a host, or does not match its key or its CA', async () => {
  const leaf = leafOf('faults');
  const foreign = issueClient(createCa('ca', START_MS), leaf.subject, START_MS);
  await isIssued(leaf, 0);
  assert.equal(await isIssued({ ...leaf, hosts: ['10.0.0.2'] }, 0), true);
  assert.equal(await isIssued(leaf, 0), true);
  await writeFile(`${leaf.path}.key`, foreign.keyPem);
  assert.equal(await isIssued(leaf, 0), true);
  await writePair(leaf.path, foreign, nodeDisk);
  assert.equal(await isIssued({ ...leaf, hosts: [] }, 0), true);
});

it('a running process renews when the clock jumps', async () => {
  const leaf = leafOf('running');
  await isIssued(leaf, 0);
  let outcome: unknown;
  let dateChecks = 0;
  const clock = new SimClock();
  const { reconcile } = renewalReconciler({
    disk: nodeDisk,
    leaves: () => [leaf],
    isDateWrong: async () => ++dateChecks === 2,
    clock: Object.assign(clock, { wallMs: () => START_MS + 400 * DAY_MS }),
    onRenewed: async (leaves) => {
      outcome = leaves;
    },
  });
  for (let tick = 0; tick < 10; tick++) {
    await reconcile();
    await clock.run(1000);
  }
  assert.deepEqual(outcome, [leaf]);
  assert.equal(dateChecks, 7, 'it waits until the date has been right five times in a row');
  const { validTo } = new X509Certificate((await readPair(leaf.path, nodeDisk)).certificatePem);
  assert.equal(Date.parse(validTo), START_MS + 765 * DAY_MS);
});

it("credentials of API servers differ when one rejects the other's clients", () => {
  const rows = [
    [['a'], ['k'], ['a'], ['k'], []],
    [['a', 'b'], ['k', 'l'], ['b'], ['l', 'k'], []],
    [['a'], ['k'], ['b'], ['k'], ['client CA']],
    [['a'], ['k'], ['a'], ['l', 'k'], ['service-account key']],
    [['a'], ['k'], ['b'], ['l'], ['client CA', 'service-account key']],
  ] as const;
  for (const [clientCas, tokenKeys, otherCas, otherKeys, expected] of rows) {
    const other = { server: 'two', clientCas: otherCas, tokenKeys: otherKeys };
    assert.deepEqual(differences({ server: 'one', clientCas, tokenKeys }, other), expected);
  }
});
