/** Reads the remedies in what the members print. Each announces only the losses that its words name. */

import type { DeclaredRestore } from '../../../config/member/declared-options.ts';
import type { Pod } from './pod.ts';
import type { Scene } from './scene.ts';

export interface Remedy {
  readonly words: string;
  perform(): Promise<unknown>;
}

type Reader = readonly [
  pattern: RegExp,
  perform: (scene: Scene, found: readonly string[], pod: Pod) => Promise<unknown>,
];

const LOSS = String.raw`which gives up all (?:data of|writes after (?:revision (\d+)|the restored point) in) the cluster of (s\d)`;

/** In the order in which a careful operator tries them. */
const READERS: readonly Reader[] = [
  [/declare and start/, ({ release }) => release.tryUpgrade({ replicas: release.pods.length })],
  [new RegExp(String.raw`To join that cluster, start (s\d) with an empty volume, ${LOSS}`), empty],
  [
    /To create or restore a cluster instead, start ([s\d, ]+) with empty volumes/,
    (scene, [names = '']) => scene.release.replaceVolumes(named(scene, names)),
  ],
  [
    /the archive has data: set restore-to/,
    (scene) => restore(scene, { target: { type: 'latest' }, timeline: undefined }),
  ],
  [
    /for the newest data, set restore-to to latest and restore-from-timeline to (\d+)/,
    (scene, [timeline]) => restore(scene, { target: { type: 'latest' }, timeline: Number(timeline) }),
  ],
  [
    /(?:start ([s\d, ]+) with empty volumes, and )?set recover-at to (\d+).* data of (s\d), which gives up all writes that only other members have/,
    async (scene, [names = '', revision, survivor = '']) => {
      for (const pod of named(scene, survivor)) scene.ledger.announceAllBut(pod);
      await scene.release.replaceVolumes(named(scene, names));
      return scene.release.tryUpgrade({ recoverAt: Number(revision) }, { isForced: true });
    },
  ],
  [new RegExp(`To keep this data instead, start ([s\\d, ]+) with empty volumes, ${LOSS}`), empty],
  [
    /to give up all writes after that point nevertheless, set restore-from-timeline to (\d+)/,
    ({ release, ledger }, [timeline]) => {
      const { target } = release.values.restore as DeclaredRestore;
      if (target.type === 'revision') ledger.announceAfter(target.revision);
      return release.tryUpgrade({ restore: { target, timeline: Number(timeline) } });
    },
  ],
  [
    /choose one with restore-from-timeline/,
    (scene, _, { advice }) => {
      const timeline = Math.max(
        ...[...advice.matchAll(/timelines? (?:\d+ and )?(\d+)/g)].map(([, each]) => Number(each)),
      );
      // The operator chooses between histories that the message lists.
      scene.ledger.announceAfter(0);
      return restore(scene, { target: scene.release.values.restore?.target ?? { type: 'latest' }, timeline });
    },
  ],
  [
    /the restore is not possible: (?!.*restore-from-timeline)/,
    ({ release }) => release.tryUpgrade({ restore: undefined }),
  ],
];

/** Returns the distinct remedies that the running Pods advise. */
export function findRemedies(scene: Scene): readonly Remedy[] {
  const remedies = READERS.flatMap(([pattern, perform]) =>
    scene.release.pods.flatMap((pod) => {
      const [words, ...found] = pattern.exec(pod.advice) ?? [];
      return words === undefined ? [] : { words, perform: () => perform(scene, found, pod) };
    }),
  );
  return [...new Map(remedies.map((remedy) => [remedy.words, remedy])).values()];
}

async function empty(scene: Scene, [names = '', after = '0', holder = '']: readonly string[]): Promise<void> {
  const { release, ledger } = scene;
  const pods = named(scene, names);
  for (const pod of [...named(scene, holder), ...pods]) ledger.announceAfter(Number(after), pod);
  await release.replaceVolumes(pods);
  if (pods.some(({ exists }) => !exists)) await release.tryUpgrade({ replicas: release.pods.length });
}

const restore = ({ release }: Scene, request: DeclaredRestore): Promise<unknown> =>
  release.tryUpgrade({ restore: request });

const named = ({ release }: Scene, names: string): readonly Pod[] =>
  release.pods.filter(({ name }) => names.split(', ').includes(name));
