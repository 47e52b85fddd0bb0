import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { ownText } from '../../base/own-text.ts';
import { findNamed, memoize } from '../lookups.ts';
import { commandOutcome } from './container-command.ts';
import { NODE_LIMITS } from './limits.ts';
import type { Outcome } from './shell/outcome.ts';
import type { Files } from './shell/programs.ts';

/** Returns the outcome of one run of a container. `restarts` identifies the run. */
export type OutcomeOf = (pod: Pod, container: Container, restarts: number) => Outcome;

/** The names of the files in a volume; undefined once an unknown program may have changed them. */
interface Content {
  names: Set<string> | undefined;
}

interface PodState {
  readonly emptyDirs: Map<string, Content>;
  /** By container. A run that used files is evaluated only once, since it changes them. */
  readonly runs: Map<string, { readonly restarts: number; readonly outcome: Outcome }>;
}

const LIMITS = { files: 1000, name: 255 } as const;

/**
 * Evaluates the commands of one node's containers, and remembers the files that they create in volumes that start
 * empty: `emptyDir`, and `hostPath` of type `DirectoryOrCreate`. The files are in memory, so a new leader starts without.
 */
export class Commands {
  readonly #hostPaths = new BoundedMap<Content>(NODE_LIMITS.hostPathsBytes, {
    maxEntryBytes: NODE_LIMITS.hostPathsBytes,
  });
  readonly #pods = new Map<string, PodState>();

  readonly outcomeOf: OutcomeOf = (pod, container, restarts) => {
    const { uid = '' } = pod.metadata;
    const known = this.#pods.get(uid)?.runs.get(container.name);
    if (known?.restarts === restarts) return known.outcome;
    let usesFiles = false;
    const locate = (path: string): { readonly content: Content; readonly name: string } | undefined => {
      const [, folder, name = ''] = /^(\/.*)\/([^/]*[^/.])$/.exec(path) ?? [];
      const mount = folder === undefined ? undefined : mountsByPath(container).get(folder)?.[0];
      const content = mount === undefined || name.length > LIMITS.name ? undefined : this.#contentOf(pod, mount.name);
      usesFiles ||= content !== undefined;
      return content && { content, name };
    };
    let isForgotten = false;
    const files: Files = {
      has: (path) => {
        const file = isForgotten ? undefined : locate(path);
        return file?.content.names?.has(file.name);
      },
      set: (path, exists) => {
        // A relative path may lead into any volume.
        if (!path.startsWith('/')) isForgotten = true;
        const { content, name = '' } = locate(path) ?? {};
        if (!exists) content?.names?.delete(name);
        else if (content?.names !== undefined && content.names.add(ownText(name)).size > LIMITS.files)
          content.names = undefined;
      },
      forget: () => {
        isForgotten = true;
      },
    };
    const outcome = commandOutcome(pod, container, files);
    if (usesFiles) this.#stateOf(pod).runs.set(container.name, { restarts, outcome });
    if (isForgotten) this.#forget(pod, container, usesFiles);
    return outcome;
  };

  /** Called when a Pod has ended or is gone. */
  release(uid: string): void {
    this.#pods.delete(uid);
  }

  /** Marks the container's volumes as unknown. An `emptyDir` matters only to this container, and only if it looks. */
  #forget(pod: Pod, { volumeMounts = [] }: Container, usesFiles: boolean): void {
    for (const { name, readOnly } of volumeMounts) {
      const isShared = findNamed(pod.spec.volumes, name)?.hostPath !== undefined;
      const content = readOnly !== true && (usesFiles || isShared) ? this.#contentOf(pod, name) : undefined;
      if (content !== undefined) content.names = undefined;
    }
  }

  /** Returns undefined for other volumes, and for one that several containers mount: their timing is not modeled. */
  #contentOf(pod: Pod, name: string): Content | undefined {
    const [mount, second] = mountsByVolume(pod.spec).get(name) ?? [];
    if (second !== undefined || mount?.subPath || mount?.subPathExpr) return undefined;
    const { emptyDir, hostPath } = findNamed(pod.spec.volumes, name) ?? {};
    if (emptyDir !== undefined) return contentIn(this.#stateOf(pod).emptyDirs, name);
    if (hostPath?.type !== 'DirectoryOrCreate') return undefined;
    const content = this.#hostPaths.get(hostPath.path) ?? { names: new Set<string>() };
    // The caller may add one file.
    this.#hostPaths.adopt(hostPath.path, content, ((content.names?.size ?? 0) + 1) * 2 * LIMITS.name);
    return content;
  }

  #stateOf({ metadata: { uid = '' } }: Pod): PodState {
    const state = this.#pods.get(uid) ?? { emptyDirs: new Map(), runs: new Map() };
    this.#pods.set(uid, state);
    return state;
  }
}

function contentIn(contents: Map<string, Content>, key: string): Content {
  const content = contents.get(key) ?? { names: new Set<string>() };
  contents.set(key, content);
  return content;
}

const mountsByPath = memoize(({ volumeMounts = [] }: Container) =>
  groupBy(volumeMounts, ({ mountPath }) => mountPath.replace(/\/$/, '')),
);

const mountsByVolume = memoize(({ initContainers = [], containers }: Pod['spec']) => {
  const mounts = [...initContainers, ...(containers ?? [])].flatMap(({ volumeMounts = [] }) => volumeMounts);
  return groupBy(mounts, ({ name }) => name);
});
