import { RELEASES } from '../../../apiserver/scheme/releases.ts';
import { shell } from '../../../base/shell-word.ts';
import { VERSION } from '../../../base/version.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import type { Authorities } from '../state/keys/authorities.ts';
import type { ClusterSettings } from '../state/settings/values.ts';

/** GET, without credentials: returns a `Greeting`. */
export const GREETING_PATH = '/keelson/v1/ca';
/** POST, with a join token as bearer token: takes a `JoinRequest` and returns a `JoinGrant`. Changes nothing. */
export const JOIN_PATH = '/keelson/v1/join';
/** GET, without credentials: returns a `PauseReport`. A worker node asks before it evicts its Pods. */
export const PAUSE_PATH = '/keelson/v1/pause';

/** Whether a restore has paused the controllers. */
export interface PauseReport {
  readonly isPaused: boolean;
}

/** The information that a joining master needs before it can verify the cluster. */
export interface Greeting {
  readonly caPem: string;
  readonly nowMs: number;
  /** The version of the master's Keelson. Absent up to 0.7.0. */
  readonly version?: string;
}

/** The description of a joining master. */
export interface JoinRequest {
  /** Acceptable names, best first. */
  readonly names: readonly string[];
  readonly peerUrl: string;
  /** The shared flags that its command line sets. */
  readonly shared: Readonly<Record<string, string>>;
  /** Whether it has --encryption-provider-config. */
  readonly encrypts: boolean;
  /** The version of its Keelson. Absent up to 0.7.0. */
  readonly version?: string;
  /** The Kubernetes releases that it can serve. A master that omits them is too old to join. */
  readonly releases?: readonly string[];
  /** Only masters of 0.7.0 read it, and may reject a request without it. */
  readonly takesSettings?: true;
}

/** The fields of a `JoinRequest` that describe this program. */
export const JOINING_PROGRAM = { version: VERSION, releases: RELEASES, takesSettings: true } as const;

/** Everything that a joining master needs to add itself to the store. */
export interface JoinGrant {
  readonly authorities: Authorities;
  /** Absent until the masters of a directory without such a record have agreed on one. */
  readonly settings?: ClusterSettings | undefined;
  /** The client URLs of the voters. */
  readonly endpoints: readonly string[];
  /** The hexadecimal id of the stopped member at the joining master's address, which that master removes first. */
  readonly predecessor?: string;
  readonly shared: Readonly<Record<string, string>>;
}

/** Returns the first of the names that no member at another address has. */
export const freeName = (
  members: readonly Member[],
  { names, peerUrl }: Pick<JoinRequest, 'names' | 'peerUrl'>,
): string | undefined =>
  names.find((name) => !members.some((member) => member.name === name && !member.peerURLs.includes(peerUrl)));

/** Returns why a master cannot join these members, or undefined if it can. */
export function conflictOf(
  members: readonly Member[],
  request: Pick<JoinRequest, 'names' | 'peerUrl'>,
): string | undefined {
  const holder = members.find(({ peerURLs, isLearner }) => !isLearner && peerURLs.includes(request.peerUrl));
  if (holder !== undefined) {
    const name = holder.name || holder.ID.toString(16);
    return `the address ${request.peerUrl} belongs to the master ${name}; if this machine replaces it, first run on another master: ${shell`keelson cluster remove ${name}`}`;
  }
  if (freeName(members, request) !== undefined) return undefined;
  const [name = ''] = request.names;
  return `another master is named ${name}; choose a different --name, or first run on a master: ${shell`keelson cluster remove ${name}`}`;
}
