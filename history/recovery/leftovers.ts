/** Collects, for each node, what its machine has got since the point and keeps after a restore. */

import type { Node } from '../../apiserver/api/core/node.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { VolumeAttachment } from '../../apiserver/api/storage/volume-attachment.ts';
import { minorOf, type Release } from '../../apiserver/scheme/releases.ts';
import { versionIn } from '../../base/semantic-version.ts';
import { nodesOfDisk } from '../forecast/disks.ts';
import { controllerOf, type Kind } from '../forecast/model.ts';
import { PAST_LIMITS } from '../limits.ts';
import type { Located } from '../objects.ts';
import { hasEnded } from '../undelete/item.ts';
import type { Difference } from './differences.ts';
import type { Finding } from './effects.ts';

const THINGS = ['programs', 'Pods', 'local volumes', 'attached volumes', 'host paths'] as const;
type Thing = (typeof THINGS)[number];
type Leftover = readonly [node: string, thing: Thing, name: string];

/** `old` is undefined unless the point has the same object. */
const RULES: Partial<Record<Kind, (later: never, old: never) => readonly Leftover[]>> = {
  Pod(later: Pod, old: Pod | undefined) {
    const { nodeName, volumes = [] } = later.spec;
    // A static Pod does not depend on its object.
    if (!nodeName || old?.spec.nodeName || hasEnded(later) || controllerOf(later)?.kind === 'Node') return [];
    const paths = volumes.flatMap(({ name, hostPath }) => (hostPath && isWritten(later, name) ? [hostPath.path] : []));
    return [
      [nodeName, 'Pods', `${later.metadata.namespace}/${later.metadata.name}`],
      ...paths.map((path): Leftover => [nodeName, 'host paths', path]),
    ];
  },
  PersistentVolume(later: PersistentVolume, old: PersistentVolume | undefined) {
    const { path = later.metadata.name ?? '' } = later.spec.local ?? later.spec.hostPath ?? {};
    return old ? [] : nodesOfDisk(later).map((node) => [node, 'local volumes', path]);
  },
  VolumeAttachment: ({ spec }: VolumeAttachment, old: VolumeAttachment | undefined) =>
    old ? [] : [[spec.nodeName, 'attached volumes', spec.source.persistentVolumeName ?? 'an inline volume']],
  Node: (later: Node, old: Node | undefined) =>
    programsOf(later).flatMap((program) =>
      old && programsOf(old).includes(program) ? [] : [[later.metadata.name ?? '', 'programs', program] as const],
    ),
};

const isWritten = ({ spec }: Pod, volume: string): boolean =>
  [...(spec.initContainers ?? []), ...(spec.containers ?? [])].some(({ volumeMounts = [] }) =>
    volumeMounts.some(({ name, readOnly }) => name === volume && !readOnly),
  );

function programsOf({ status: { nodeInfo } }: Node): readonly string[] {
  const { kubeletVersion, containerRuntimeVersion } = nodeInfo ?? {};
  return [kubeletVersion && `kubelet ${kubeletVersion}`, containerRuntimeVersion].flatMap((each) => each || []);
}

/** Returns a finding if a node has later got a kubelet that is newer than a release. */
export function findNewerKubelet({ last, isDeleted }: Difference<Node>, release: Release): Finding | false {
  const version = last.status.nodeInfo?.kubeletVersion ?? '';
  // A simulated node takes the version of its API server.
  if (isDeleted || version.endsWith('+keelson')) return false;
  const [, minor = 0] = versionIn(version) ?? [];
  return minor > minorOf(release) && { effect: 'kubelet-newer', detail: version };
}

/** The leftovers of all nodes. */
export class Leftovers {
  readonly #byNode = new Map<string, Partial<Record<Thing, Set<string>>>>();

  add({ definition }: Located, { old, last, isDeleted }: Difference): void {
    const rule = definition.builtIn && !isDeleted ? RULES[definition.kind as Kind] : undefined;
    const same = old?.metadata?.uid === last.metadata?.uid ? old : undefined;
    for (const [node, thing, name] of rule?.(last as never, same as never) ?? []) {
      const things = this.#byNode.get(node) ?? {};
      this.#byNode.set(node, { ...things, [thing]: (things[thing] ?? new Set()).add(name) });
    }
  }

  /** Returns one finding for each node, by its name. */
  findings(): readonly (readonly [node: string, Finding])[] {
    return [...this.#byNode].map(([node, things]) => {
      const parts = THINGS.flatMap((thing) => {
        const names = [...(things[thing] ?? [])];
        const more = names.splice(PAST_LIMITS.leftoverExamples).length;
        return names.length === 0 ? [] : [`${thing}: ${names.join(', ')}${more > 0 ? ` and ${more} more` : ''}`];
      });
      return [node, { effect: 'node-ahead', detail: parts.join('; ') }];
    });
  }
}
