/** The stored form of a recording. The README describes it. */

import { createHash } from 'node:crypto';
import { aesGcm } from '../../apiserver/store/encryption/ciphers.ts';
import { firstOf, identity, type ValueTransformer } from '../../apiserver/store/encryption/transformer.ts';
import type { Timeline } from '../../backup/archive.ts';
import type { Files } from '../../backup/files.ts';
import { RECORDED_PREFIX } from '../../backup/recorded.ts';
import { utf8Text } from '../../base/bytes.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';

export const OBJECTS_PREFIX = '/registry';
export const RECORDING_KEY = '/recording/state';
/** The name of a resource follows. */
export const POSITIONS_PREFIX = '/recording/positions/';
/** The archived file with the key of secret objects. */
export const KEY_FILE = 'recording/data.key';
/** Marks a Secret whose values were not recorded. */
export const VALUES_OMITTED = 'backup.keelson/values-omitted';
/** Far above a cluster's resourceVersions, so that none of those names a point of the archive. */
export const FIRST_REVISION = 10 ** 12;
/** Stands for all resources, or with `.GROUP` for those of a group. */
export const ALL = '*';

/** What the user has excluded. The lists are sorted. */
export interface Omissions {
  readonly namespaces: readonly string[];
  /** As kubectl takes them, or `*.GROUP`. */
  readonly resources: readonly string[];
  readonly secretValues: boolean;
}

/** A time in which changes of some resources were missed, or recorded late. */
export interface Period {
  readonly resources: readonly string[];
  readonly fromMs: number;
  /** Undefined while it lasts. */
  readonly toMs?: number | undefined;
  readonly reason: string;
}

/** The value of RECORDING_KEY. */
export interface Recording {
  /** The `generation` of the timeline that this state continues. */
  readonly generation: string;
  /** The cluster's version, such as `v1.34.3`. */
  readonly release: string;
  readonly omissions: Omissions;
  readonly unseen: readonly Period[];
}

/** The value of a key under POSITIONS_PREFIX. */
export interface Position {
  /** The prefix of the resource's keys. */
  readonly prefix: string;
  /** The cluster's resourceVersion as of which the copy has the resource; '' during a list. */
  readonly version: string;
}

/**
 * Returns the `cluster` of the timelines of the cluster whose kube-system has this UID. It differs for other omissions,
 * because a reader that went across such timelines would take the omitted objects for deleted.
 */
export function clusterName(uid: string, omissions: Omissions): string {
  const { namespaces, resources, secretValues } = omissions;
  const digest = createHash('sha256').update(JSON.stringify([namespaces, resources, secretValues]));
  return `${RECORDED_PREFIX}${uid}-${digest.digest('hex').slice(0, 8)}`;
}

export const isOfCluster = ({ cluster }: Timeline, uid: string): boolean =>
  cluster.startsWith(`${RECORDED_PREFIX}${uid}-`);

/** A store that is restored from a recording would lack its allocations and keys. */
export const NOT_A_STORE =
  'this archive was recorded through the Kubernetes API, so it has no store to restore: restore its objects into a new cluster with keelson undelete --all --other-cluster, or start a copy with keelson fork';

/** Returns the state of a recording, or undefined for any other store. */
export async function readRecording(
  under: (prefix: string) => AsyncIterable<KeyValue>,
): Promise<Recording | undefined> {
  for await (const { value } of under(RECORDING_KEY)) return JSON.parse(utf8Text(value)) as Recording;
  return undefined;
}

/** Returns the transformer that encrypts with the archived key, and also reads the values that are not encrypted. */
export function transformerOf(files: Files): ValueTransformer {
  const key = files.get(KEY_FILE);
  if (key === undefined) return identity;
  const encrypting = { prefix: 'k8s:enc:aesgcm:v1:recording:', transformer: aesGcm(Buffer.from(key)) };
  return firstOf([encrypting, { prefix: '', transformer: identity }], 'another key has encrypted the value');
}
