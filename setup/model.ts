import type { Release } from '../apiserver/scheme/releases.ts';
import type { Version } from '../base/semantic-version.ts';
import type { SetupToken } from './token.ts';

export type Role = 'master' | 'worker';
export type Texts = Readonly<Record<string, string>>;
export type Print = (line: string) => void;

/** The programs whose versions a user can choose. */
export const INSTALLABLE = ['containerd', 'runc', 'kubelet'] as const;
export type Installable = (typeof INSTALLABLE)[number];

export type Taint = Readonly<Record<'key' | 'value' | 'effect', string>>;

/** What counts only when a node joins. */
export interface Registration {
  readonly taints: readonly Taint[];
  readonly kubeletFlags: Texts;
}

/** The choices that a later run keeps, unless its flags override them. */
export interface Choices {
  readonly role: Role;
  readonly name: string;
  readonly installs: boolean;
  readonly mirror: string | undefined;
  /** Names of checks, in lower case. */
  readonly ignored: readonly string[];
  readonly machineSettings: Texts;
  /** Only those that flags give. They are kept until the setup is complete. */
  readonly clusterSettings: Texts;
  /** The versions that flags give, each perhaps with `@sha256:CHECKSUM`. */
  readonly versions?: Readonly<Partial<Record<Installable, string>>> | undefined;
  /** The memory that Pods may not use. Undefined if none is reserved, as on a node that release 0.5.0 has set up. */
  readonly reservedMib?: number | 'default' | undefined;
  readonly isSchedulable?: boolean | undefined;
  readonly registration?: Registration | undefined;
}

/** The parsed command line. */
export interface Request extends Choices {
  readonly address: string | undefined;
  readonly join: { readonly urls: readonly string[]; readonly token: SetupToken } | undefined;
  readonly credentials: Texts | undefined;
  readonly restore: Restore | undefined;
  readonly update: Update | undefined;
  readonly isDryRun: boolean;
}

/** The flags of `keelson setup update`. */
export interface Update {
  /** The masters' new URLs. */
  readonly masters: readonly string[] | undefined;
  readonly token: SetupToken | undefined;
  readonly drains: boolean;
  readonly allowsDataLoss: boolean;
  readonly awaitsMasters: boolean;
  readonly timeoutMs: number;
}

/** A package of Keelson. */
export interface PackageFile {
  readonly path: string;
  readonly format: 'deb' | 'rpm' | 'tar.gz';
}

/** The backup from which a first master gets its cluster. Paths are absolute. */
export interface Restore {
  readonly source:
    | { readonly type: 'archive'; readonly url: string; readonly point: string; readonly timeline: string }
    | { readonly type: 'snapshot'; readonly file: string };
  /** The archive's key file, or the snapshot's `pki/`. */
  readonly keys: string;
  /** The switches of `keelson server` that only the first start gets. */
  readonly switches: readonly string[];
}

/** The cluster, as far as a node depends on it. It has no secrets. */
export interface ClusterView {
  readonly release: Release;
  /** The address of this machine in it. */
  readonly address: string;
  readonly apiUrls: readonly string[];
  /** The ranges of Pods and Services. */
  readonly ranges: readonly string[];
  /** The CA of the token with which the machine has joined. */
  readonly caHash?: string | undefined;
}

/** The contents of `RECORD_FILE`. It has no secrets. */
export interface SetupRecord {
  readonly formatVersion: 1;
  /** The hashes of the contents that setup gave each file; two while it replaces one. */
  readonly files: Readonly<Record<string, readonly string[]>>;
  /** Identifies a restore from its beginning until the setup is complete. */
  readonly restoring?: string;
  /** Absent after an undo. */
  readonly setup?: Setup;
}

/** How a machine is set up. */
export interface Setup {
  readonly choices: Choices;
  readonly cluster: ClusterView;
  /** If so, an undo leaves containerd running. */
  readonly hadContainerd: boolean;
  readonly isComplete: boolean;
  /** What still has the old addresses during a move. */
  readonly move?: 'files' | 'pods' | undefined;
  /** The parts of an update that have begun and not ended. */
  readonly unfinished?: readonly Part[] | undefined;
}

/**
 * A part of an update whose end the machine does not show: the installation of Keelson's package or of Kubernetes'
 * packages, `kubeadm upgrade`, or a service's restart.
 */
export type Part = 'package' | 'kubernetes' | 'kubeadm' | 'keelson-server' | 'keelson-balance' | 'kubelet';

/** The observed state of the machine. */
export interface Facts {
  readonly record: SetupRecord;
  /** The hashes of the files that exist, among those that setup may write. */
  readonly hashes: Texts;
  readonly architecture: string;
  /** Those of the needed programs and package managers that are in the path. */
  readonly programs: readonly string[];
  readonly versions: Readonly<Record<Installable | 'kubeadm', Version | undefined>>;
  /** '' for a program that is not installed. */
  readonly paths: Readonly<Record<'containerd' | 'runc', string>>;
  /** Its effective configuration, the text of the user's drop-ins, and whether its unit sets a proxy. */
  readonly containerd: { readonly config: string; readonly dropIns: string; readonly hasProxy: boolean };
  /** The text of the kubelet's configuration files, except for setup's defaults. */
  readonly kubeletSettings: string;
  /** The file from which Pods get their name servers, and those among them that only the machine can reach. */
  readonly resolver: { readonly path: string; readonly loopbacks: readonly string[] };
  /** The machine's variables for a proxy. They may contain a password. */
  readonly proxy: Texts;
  /** The paths of the installed units, by name. */
  readonly units: Texts;
  readonly activeUnits: readonly string[];
  readonly hasUfw: boolean;
  /** The modules that are not loaded, and whether the running kernel is known to lack one. */
  readonly missingModules: readonly string[];
  readonly lacksModules: boolean;
  /** The interfaces of the default Pod network that exist. */
  readonly podInterfaces: readonly string[];
  /** Undefined without cgroup v2. */
  readonly controllers: readonly string[] | undefined;
  readonly memoryBytes: number;
  /** The machine's addresses with their prefix lengths, the default one first. */
  readonly networks: readonly string[];
  readonly busyPorts: readonly { readonly port: number; readonly unit: string }[];
  readonly hasServiceUser: boolean;
  readonly hasCniPrograms: boolean;
  readonly hasStaticPods: boolean;
  readonly isNode: boolean;
  readonly master: 'none' | 'starting' | 'member';
  /** Whether the data directory has a complete store. */
  readonly hasStore: boolean;
  /** The user who has called sudo, or root, with the path of that user's kubeconfig. */
  readonly administrator: { readonly owner: string; readonly kubeconfig: string };
}

/** Everything that a plan depends on. */
export interface SetupState {
  readonly request: Request;
  readonly facts: Facts;
  readonly cluster: ClusterView;
  /** The variables for S3, from the request or the token. */
  readonly credentials: Texts | undefined;
  /** The newest kubelet that the package manager has, if it was asked. */
  readonly offeredKubelet?: string | undefined;
  /** The UIDs of the Pods whose loss the user has accepted on the terminal. */
  readonly acceptedPods?: readonly string[] | undefined;
  /** Random texts for a new cluster. */
  readonly fresh: { readonly token: string; readonly backupKey: string };
}

/** The result of a check. `error` can be ignored by its name, and `conflict` cannot. */
export interface Finding {
  readonly name: string;
  readonly level: 'warning' | 'error' | 'conflict';
  readonly text: string;
}

export interface FileSpec {
  readonly path: string;
  readonly text: string;
  /** The text of a file that others may not read is never printed. */
  readonly mode: 0o644 | 0o640 | 0o600;
  /** As for chown. Default: root. */
  readonly owner?: string;
}

/** Work that depends on the running cluster. `tasks.ts` describes and performs it. */
export type Task =
  | 'finish-bootstrap'
  | 'await-backup'
  | 'allow-learning'
  | 'offer-serving'
  | 'kubeconfig'
  | 'join'
  | 'label'
  | 'await-node'
  | 'annotate'
  | 'await-masters'
  | 'drain'
  | 'kube-proxy'
  | 'return-to-service';

/** The replacement of one value in a file that is not setup's. */
export interface Edit {
  readonly path: string;
  readonly pattern: RegExp;
  readonly text: string;
}

/** A repository's signing key, and the places that may have a renewed copy. */
export interface KeySource {
  readonly path: string;
  readonly url: string;
  readonly otherUrls: readonly string[];
}

/** Every step can be repeated. */
export type Step =
  | ({ readonly type: 'write' } & FileSpec)
  | { readonly type: 'remove'; readonly path: string }
  | ({ readonly type: 'edit' } & Edit)
  /** Compares a file with a checksum, or with its entry in a list. */
  | { readonly type: 'verify'; readonly path: string; readonly expected: { sha256: string } | { list: string } }
  /** A failure of these steps is only a warning, which ends with `consequence`. */
  | { readonly type: 'optional'; readonly steps: readonly Step[]; readonly consequence: string }
  | { readonly type: 'run'; readonly argv: readonly string[]; readonly journal?: string }
  /** Another command of this program. It prints to the terminal; with `isQuiet`, only its errors. */
  | { readonly type: 'keelson'; readonly args: readonly string[]; readonly isQuiet?: boolean }
  | ({ readonly type: 'key' } & KeySource)
  /** Changes the record's unfinished parts. */
  | { readonly type: 'begin' | 'end'; readonly part: Part }
  | { readonly type: 'kill-shims' }
  | { readonly type: 'task'; readonly task: Task };

export interface Stage {
  readonly title: string;
  readonly steps: readonly Step[];
}

/** It is applied only if all findings are warnings. */
export interface Plan {
  readonly findings: readonly Finding[];
  readonly stages: readonly Stage[];
}
