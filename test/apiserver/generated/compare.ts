/**
 * Sends generated cases to Keelson and a real kube-apiserver, and prints the differences by class. Keelson emulates the
 * real server's release.
 *
 *   npm run compare -- generated --seed 1 [--count 10000] [--real http://127.0.0.1:8001] [--again] [--show 1] [Kind …]
 *
 * The first run of a seed starts the server in KEELSON_TEST_KUBE_APISERVER, and writes the cases and its answers to
 * .build/generated. Later runs replay that file, and with --again only the scenes that differed in the last run.
 * --real is the address of a `kubectl proxy` to record from instead. Start its server with
 * --service-cluster-ip-range=10.96.0.0/16 --disable-admission-plugins=ServiceAccount --allow-privileged.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { featuresOf, isAvailable } from '../../../apiserver/scheme/features.ts';
import { KUBE_APISERVER } from '../../conformance/kube-apiserver/kit.ts';
import { releaseInVersion } from '../../conformance/kube-apiserver/release.ts';
import { through } from '../cases/proxy.ts';
import { RECORDED_RELEASES } from '../cases/recorded.ts';
import { type Send, startWholeServer } from '../kit/server.ts';
import { defaultKinds } from '../services.ts';
import { type Case, generate, type Scene } from './generate.ts';
import { play } from './play.ts';
import { withRealServer } from './real-server.ts';
import { type Difference, differenceOf, isDisagreement, type Result } from './result.ts';

interface Recording {
  readonly scene: Scene;
  readonly results: readonly Result[];
}

interface Finding extends Difference {
  readonly kind: string;
  /** The number of the scene in the recording, and of the case in the scene (-1: storing the object). */
  readonly at: readonly [number, number];
  readonly case: Case | undefined;
}

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '10000' },
    real: { type: 'string' },
    again: { type: 'boolean', default: false },
    show: { type: 'string', default: '1' },
  },
});
const kinds = positionals.filter((word) => word !== 'generated');
const isWanted = (kind: string): boolean => kinds.length === 0 || kinds.includes(kind);
const folder = join('.build', 'generated');
const recordingFile = join(folder, `${flags.seed}.jsonl`);
const versionFile = join(folder, `${flags.seed}-version.txt`);
const findingsFile = join(folder, `${flags.seed}-findings.jsonl`);

const writeLines = (file: string, values: readonly unknown[]): void =>
  writeFileSync(file, values.map((value) => `${JSON.stringify(value)}\n`).join(''));
const readLines = <T>(file: string): T[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));

async function record(real: Send): Promise<void> {
  const { gitVersion } = (await real('GET', '/version')).body;
  const features = featuresOf(releaseInVersion(gitVersion));
  const isServed = (kind: string): boolean => defaultKinds(features).some((one) => one.kind === kind);
  const recorded = RECORDED_RELEASES.findLast((since) => isAvailable(features, { since }));
  const recordings: Recording[] = [];
  for (const scene of generate(
    Number(flags.seed),
    Number(flags.count),
    (kind) => isWanted(kind) && isServed(kind),
    recorded,
  ))
    recordings.push({ scene, results: await play(scene, real) });
  mkdirSync(folder, { recursive: true });
  writeFileSync(versionFile, gitVersion);
  writeLines(recordingFile, recordings);
}

/** Returns the differences, and the number of answers that were compared. */
async function replay(ours: Send): Promise<{ readonly findings: readonly Finding[]; readonly total: number }> {
  const earlier = flags.again ? new Set(readLines<Finding>(findingsFile).map(({ at }) => at.join())) : undefined;
  const findings: Finding[] = [];
  let total = 0;
  for (const [number, { scene, results }] of readLines<Recording>(recordingFile).entries()) {
    if (!isWanted(scene.kind)) continue;
    total += results.length;
    const chosen = [-1, ...scene.cases.keys()].filter((i) => earlier?.has(`${number},${i}`) ?? true);
    if (chosen.length === 0) continue;
    const indexes = chosen.filter((i) => i >= 0);
    const found = await play({ ...scene, cases: scene.cases.filter((_, i) => indexes.includes(i)) }, ours);
    for (const [position, index] of [-1, ...indexes].entries()) {
      // When Keelson rejects the scene's object, that answer stands for every case.
      const [real, own] = [results[index + 1], found[position] ?? found[0]];
      const difference = real && own && differenceOf(real, own);
      if (difference) findings.push({ ...difference, kind: scene.kind, at: [number, index], case: scene.cases[index] });
    }
  }
  return { findings, total };
}

function report(findings: readonly Finding[], total: number): void {
  const brief = (value: unknown): string =>
    JSON.stringify(value)
      .replace(/(.)\1{20,}/g, '$1…')
      .slice(0, 400);
  const classes = new Map<string, Finding[]>();
  for (const finding of findings) {
    const name = `${finding.aspect}: ${finding.signature}`;
    classes.set(name, [...(classes.get(name) ?? []), finding]);
  }
  for (const [name, members] of [...classes].sort(([, a], [, b]) => b.length - a.length)) {
    console.log(`${members.length} ${name} (${[...new Set(members.map(({ kind }) => kind))].join(' ')})`);
    for (const { at, case: one, real, ours } of members.slice(0, Number(flags.show))) {
      const request = one
        ? `${one.operation} /${one.subresource} ${one.title} ${brief(one.edit)}`
        : 'the stored object';
      console.log(`  #${at.join('.')} ${request}\n  real: ${brief(real)}\n  ours: ${brief(ours)}`);
    }
  }
  const share = (count: number): string => `${((100 * (total - count)) / total).toFixed(2)} % (${count} differ)`;
  console.log(`${total} answers; same code, object and causes: ${share(findings.filter(isDisagreement).length)}`);
  console.log(`also the same warnings and texts: ${share(findings.length)}`);
}

if (flags.real !== undefined) await record(through(flags.real));
else if (!existsSync(versionFile) && KUBE_APISERVER !== undefined) await withRealServer(record);
if (!existsSync(flags.again ? findingsFile : versionFile)) {
  console.error(
    `Seed ${flags.seed} has not been run yet: set KEELSON_TEST_KUBE_APISERVER, or name a server with --real.`,
  );
  process.exit(2);
}
const version = readFileSync(versionFile, 'utf8');
const server = await startWholeServer({ tuning: { features: featuresOf(releaseInVersion(version)) } });
const { findings, total } = await replay(server.send).finally(() => server.close());
writeLines(findingsFile, findings);
report(findings, total);
console.log(`compared with kube-apiserver ${version}`);
