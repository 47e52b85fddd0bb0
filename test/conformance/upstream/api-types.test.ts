// Compares Keelson's shapes and codecs with the types of k8s.io/api, on generated objects and the module's fixtures.

import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { readStoredObject } from '../../../apiserver/registry/stored-object.ts';
import type { WantedKind } from '../../../apiserver/scheme/decode.ts';
import { writeJson } from '../../../apiserver/scheme/exact-json.ts';
import { ALL_GATES, stateOf } from '../../../apiserver/scheme/gates.ts';
import { NEWEST_RELEASE, RELEASES, type Release } from '../../../apiserver/scheme/releases.ts';
import { servedShape } from '../../../apiserver/scheme/served-shapes.ts';
import { compareInventories } from '../../apiserver/release/differences.ts';
import { keelsonAt } from '../../apiserver/release/keelson.ts';
import { readSources } from '../../apiserver/release/sources.ts';
import { askGo } from '../go/programs.ts';
import { differences, recode } from './api-types/codecs.ts';
import { SERVED, STORED, UNKNOWN } from './api-types/kinds.ts';
import { fixturesOf, gatesIn, moduleFolder, type Sample } from './api-types/module.ts';

const SEED = Number(process.env['KEELSON_SEED'] ?? 1);
/** For each object of a type, the probability that a field is set. */
const DENSITIES = [0, 0.3, 0.5, 0.5, 0.7, 0.7, 0.8, 0.8, 0.9, 0.9, 1, 1];
const ENCODINGS = ['json', 'protobuf'] as const;

/** Returns each item with Go's response to its request. */
async function withGo<T>(items: readonly T[], requestOf: (item: T, index: number) => object) {
  const responses = await askGo<{ json: string; protobuf: string; error?: string }>('api-types', items.map(requestOf));
  return items.map((item, index) => {
    const { json = '', protobuf = '', error } = responses[index] ?? {};
    assert.equal(error, undefined);
    return { ...item, json: Buffer.from(json, 'base64'), protobuf: Buffer.from(protobuf, 'base64') };
  });
}

const readByGo = <T extends { readonly body: Buffer }>(items: readonly T[]) =>
  withGo(items, ({ body }) => ({ encoded: body.toString('base64') }));

async function withGenerated(fixtures: readonly Sample[]): Promise<readonly Sample[]> {
  const plans = fixtures.flatMap(({ type }) => DENSITIES.map((density, i) => ({ type, density, origin: `#${i}` })));
  const generated = await withGo(plans, ({ type, density }, index) => {
    const [apiVersion, kind] = type.split(' ');
    return { apiVersion, kind, density, seed: SEED * plans.length + index };
  });
  return [...fixtures, ...generated];
}

function kindOf(type: string, release: Release = NEWEST_RELEASE): WantedKind {
  const kind = SERVED.get(type) ?? assert.fail(type);
  return { ...kind, schema: servedShape(kind.schema, { release }) };
}

const labelled = (label: string, lines: readonly string[]): readonly string[] =>
  lines.map((line) => `${label} ${line}`);

/** The intended differences, which contributing/differences.md explains. */
const DELIBERATE = [
  // An optional time that is zero is absent instead of null.
  /\.(?:time|\w+Time|\w+Timestamp|timeAdded|notBefore|notAfter|beginRefreshAt): undefined instead of null$/,
  // Validation must see this one, because a client may not set the field.
  / from json \.metadata\.deletionTimestamp: "0001-01-01T00:00:00Z" instead of null$/,
  // v1 has no place for these fields, so such an object is not written back.
  /v1beta1 PodCertificateRequest \S+ (?:spec\.(?:pkixPublicKey|proofOfPossession)|PodCertificateRequestSpec\.#(?:9|10))$/,
];

function assertNone(found: readonly string[]): void {
  const unexpected = found.filter((line) => !DELIBERATE.some((pattern) => pattern.test(line)));
  assert.ok(unexpected.length === 0, unexpected.slice(0, 50).join('\n'));
}

describe('the types of k8s.io/api', () => {
  let module: string;
  let fixtures: readonly Sample[];
  before(async () => {
    module = await moduleFolder('k8s.io/api');
    fixtures = fixturesOf(module, 'HEAD');
  });

  it('have the kinds, fields and protobuf numbers of the newest release', async () => {
    assert.deepEqual(compareInventories(keelsonAt(NEWEST_RELEASE), await readSources([module])).differences, []);
  });

  it('are each served, read from the store, or listed with a reason', () => {
    const others = fixtures.map(({ type }) => type).filter((type) => !SERVED.has(type) && !STORED.has(type));
    assert.deepEqual(others.toSorted(), UNKNOWN.toSorted());
  });

  it('are converted between JSON and protobuf as in Go', async (t) => {
    const samples = await withGenerated(fixtures.filter(({ type }) => SERVED.has(type)));
    const inputs = samples.flatMap((sample) => ENCODINGS.map((from) => ({ ...sample, from, body: sample[from] })));
    const found: string[] = [];
    const outputs: { label: string; body: Buffer; expected: Buffer }[] = [];
    for (const { type, origin, from, body, json: expected, protobuf } of await readByGo(inputs)) {
      const label = `${type} ${origin} from ${from}`;
      try {
        const { faults, json, ...binaries } = recode(body, from, kindOf(type));
        found.push(...labelled(label, [...faults, ...differences(expected, json)]));
        // Other bytes can have the same meaning, which Go decides.
        for (const [way, binary] of Object.entries(binaries))
          if (!binary.equals(protobuf)) outputs.push({ label: `${label}, ${way}`, body: binary, expected });
      } catch (error) {
        found.push(`${label} ${error}`);
      }
    }
    for (const { label, expected, json } of await readByGo(outputs))
      found.push(...labelled(label, differences(expected, json)));
    t.diagnostic(`${samples.length} objects of ${new Set(samples.map(({ type }) => type)).size} types`);
    assertNone(found);
  });

  it('are read completely from the store in older versions, and equally in both encodings', async () => {
    const samples = await withGenerated(fixtures.filter(({ type }) => STORED.has(type)));
    const stored = await readByGo(samples.map((sample) => ({ ...sample, body: sample.json })));
    const found = stored.flatMap(({ type, origin, json, protobuf }) => {
      try {
        const storage = STORED.get(type) ?? assert.fail(type);
        const first = readStoredObject(storage, json);
        const second = readStoredObject(storage, protobuf);
        const unequal = differences(Buffer.from(writeJson(first.object)), Buffer.from(writeJson(second.object)));
        return labelled(`${type} ${origin}`, [...first.unknown, ...second.unknown, ...unequal]);
      } catch (error) {
        return `${type} ${origin} ${error}`;
      }
    });
    assertNone(found);
  });

  for (const release of RELEASES.slice(0, -1))
    it(`keep every field of the fixtures of ${release} in that release`, () => {
      const samples = fixturesOf(module, `v${release}.0`).filter(({ type }) => SERVED.has(type));
      const found = samples.flatMap((sample) =>
        ENCODINGS.flatMap((from) => {
          const { faults, json } = recode(sample[from], from, kindOf(sample.type, release));
          return labelled(`${sample.type} from ${from}`, [...faults, ...differences(sample.json, json)]);
        }),
      );
      assertNone(found);
    });
});

it("the gates that Kubernetes' libraries define have their states in the newest release", async () => {
  const gates = [
    ...(await gatesIn('k8s.io/apiserver', 'pkg/features/kube_features.go')),
    ...(await gatesIn('k8s.io/apiextensions-apiserver', 'pkg/features/kube_features.go')),
    ...(await gatesIn('k8s.io/client-go', 'features/known_features.go')),
  ];
  assert.ok(gates.length > 50);
  assert.deepEqual(
    gates.filter(([name, state]) => stateOf(ALL_GATES.get(name) ?? { life: '.' }, NEWEST_RELEASE) !== state),
    [],
  );
});
