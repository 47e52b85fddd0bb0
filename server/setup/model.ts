import type { Release } from '../../apiserver/scheme/releases.ts';
import type { SetupToken } from './token.ts';

export type Role = 'master' | 'worker';
export type Texts = Readonly<Record<string, string>>;
export type Say = (line: string) => void;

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
}

/** The parsed command line. */
export interface Request extends Choices {
  readonly address: string | undefined;
  readonly join: { readonly urls: readonly string[]; readonly token: SetupToken } | undefined;
  readonly credentials: Texts | undefined;
  readonly restore: Restore | undefined;
  readonly isDryRun: boolean;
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
  readonly setup?: {
    readonly choices: Choices;
    readonly cluster: ClusterView;
    /** If so, an undo leaves containerd running. */
    readonly hadContainerd: boolean;
    readonly isComplete: boolean;
  };
}

export type Version = readonly [major: number, minor: number];

/** The observed state of the machine. */
export interface Facts {
  readonly record: SetupRecord;
  /** The hashes of the files that exist, among those that setup may write. */
  readonly hashes: Texts;
  readonly architecture: string;
  /** Those of the needed programs and package managers that are in the path. */
  readonly programs: readonly string[];
  readonly versions: Readonly<Record<'containerd' | 'kubelet' | 'kubeadm', Version | undefined>>;
  /** The path of containerd, and its effective configuration; '' if it is not installed. */
  readonly containerd: { readonly path: string; readonly config: string };
  /** The paths of the installed units, by name. */
  readonly units: Texts;
  readonly activeUnits: readonly string[];
  readonly missingModules: readonly string[];
  /** Undefined without cgroup v2. */
  readonly controllers: readonly string[] | undefined;
  readonly hasSwap: boolean;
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
export interface Situation {
  readonly request: Request;
  readonly facts: Facts;
  readonly cluster: ClusterView;
  /** The variables for S3, from the request or the token. */
  readonly credentials: Texts | undefined;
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
  | 'kubeconfig'
  | 'join'
  | 'label'
  | 'await-node';

/** Every step can be repeated. */
export type Step =
  | ({ readonly type: 'write' } & FileSpec)
  | { readonly type: 'remove'; readonly path: string }
  | { readonly type: 'run'; readonly argv: readonly string[]; readonly journal?: string }
  /** Another command of this program. It prints to the terminal; with `isQuiet`, only its errors. */
  | { readonly type: 'keelson'; readonly args: readonly string[]; readonly isQuiet?: boolean }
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
