import { crc32 } from 'node:zlib';
import { podSpec } from '../../../../apiserver/api/core/pod-spec/pod-spec.ts';
import { forEachBounded } from '../../../../apiserver/controller-api/calls.ts';
import { groupBy } from '../../../../apiserver/scheme/lists.ts';
import { Prng } from '../../../../base/prng.ts';
import { temporaryFolder } from '../../../kit/cluster.ts';
import { samplesOf } from '../generate.ts';
import { subjects } from '../subjects.ts';
import { type Case, extremeCases } from './cases.ts';
import { Masters } from './masters.ts';
import { Stage } from './stage.ts';
import { collectionOf, storeCase } from './store.ts';

interface Options {
  readonly seed: number;
  readonly kubectl: string;
  /** The number of masters. Default: 3. */
  readonly count?: number;
  readonly isWanted: (one: Case) => boolean;
  readonly log: (line: string) => void;
}

/** The result of a run. */
export interface ExtremesReport {
  stored: number;
  /** The cases for which no valid object was found. */
  readonly skipped: string[];
  readonly findings: string[];
  readonly peaks: Masters['peaks'];
}

/** Errors that reveal a bug, unlike a rejected write or a lost election. */
const BUG =
  /TypeError|RangeError|BigInt|Invalid (time value|array length|string length)|call stack|Cannot read|is not (a function|iterable)|cannot unmarshal|parsing time|quantit|out of (memory|range)|panic/;

/** Stores the wanted cases on new masters, a few at a time. A master that stops serving ends the run. */
export async function runExtremes({ seed, kubectl, count = 3, isWanted, log }: Options): Promise<ExtremesReport> {
  const all = subjects();
  const samples = samplesOf(all);
  samples.learn({ ephemeralContainers: [{ name: 'debug', image: 'x' }] }, { schema: podSpec, id: '' });
  const folder = await temporaryFolder();
  const masters = new Masters(folder.path, { count });
  const stage = new Stage(masters);
  const report: ExtremesReport = { stored: 0, skipped: [], findings: [], peaks: masters.peaks };

  const play = async (cases: readonly Case[], namespace: string): Promise<void> => {
    const collections = cases.map(({ subject }) => collectionOf(subject.definition, namespace));
    await stage.open(namespace);
    await forEachBounded([...cases.entries()], cases[0]?.extreme === 'longest' ? 1 : 4, async ([i, one]) => {
      const [name, { subject }, startMs] = [`${namespace}-${i}`, one, Date.now()];
      const random = new Prng(crc32(one.title, seed));
      const size = await storeCase(one, { masters, namespace, name, subject, samples, random });
      if (typeof size === 'string') report.skipped.push(one.title);
      else report.stored++;
      await stage.addConsumer(subject.definition.kind, { namespace, name });
      log(`${name} ${one.title}: ${typeof size === 'string' ? 'skipped: ' : ''}${size} (${Date.now() - startMs} ms)`);
    });
    await stage.rollBystander(namespace);
    const unreadable = await stage.findUnreadable(kubectl, namespace, collections);
    if (unreadable !== '') report.findings.push(`${namespace}: kubectl: ${unreadable.slice(0, 1000)}`);
    // By now the controllers have also reacted to their own writes.
    await stage.rollBystander(`${namespace}-again`);
    await stage.clear(
      namespace,
      collections.map((path, i) => `${path}/${namespace}-${i}`),
    );
  };

  try {
    await masters.start();
    await stage.prepare();
    for (const [i, batch] of batchesOf(extremeCases(all).filter(isWanted)).entries()) {
      const startMs = Date.now();
      await play(batch, `batch${i}`);
      const errors = [
        ...new Set(
          masters.takeErrors().map((line) =>
            line
              .trim()
              .replace(/"ts":"[^"]*",/, '')
              .slice(0, 500),
          ),
        ),
      ];
      report.findings.push(...errors.filter((line) => BUG.test(line)));
      for (const line of errors) log(`  ${line}`);
      log(`batch${i} took ${Date.now() - startMs} ms; peaks so far: ${JSON.stringify(masters.peaks)}`);
    }
  } catch (error) {
    report.findings.push(`the run ended early: ${error}`, ...masters.takeErrors().slice(-20));
  } finally {
    await masters.stop();
    await folder.remove();
  }
  return report;
}

/** Cases that would keep the Pods of others from being created or from running. */
const CROWDING = /^(LimitRange|ResourceQuota|Node) |^.* spec.*\.(replicas|parallelism|minReplicas) highest/;

/** Divides the cases into those that exist at the same time. */
function batchesOf(all: readonly Case[]): readonly (readonly Case[])[] {
  const sizeOf = ({ extreme }: Case): number => (extreme === 'longest' ? 8 : 80);
  const groups = groupBy(all, (one) => `${sizeOf(one)} ${CROWDING.exec(one.title)?.[0]}`);
  return [...groups.values()].flatMap((cases) => {
    const size = sizeOf(cases[0] as Case);
    return Array.from({ length: Math.ceil(cases.length / size) }, (_, i) => cases.slice(i * size, (i + 1) * size));
  });
}
