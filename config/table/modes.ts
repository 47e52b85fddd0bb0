import type { Mode } from '../setting.ts';

/** The modes that take etcd's flags. */
export const MEMBER_MODES: readonly Mode[] = ['member', 'server', 'master'];

/** The modes that take kube-apiserver's flags. */
export const APISERVER_MODES: readonly Mode[] = ['apiserver', 'server', 'master', 'up', 'embedded'];

/** The default of --data-dir for a master and for the commands that manage one. */
export const MASTER_DIRECTORY = './keelson-server';

/** Reports whether one command line has the flags of both a member and an API server. */
export const takesBothHalves = (mode: Mode): boolean => mode === 'server' || mode === 'master';

/** Returns a default of the modes that run a whole control plane. */
export const inClusters = (text: string): Partial<Record<Mode, string>> => ({ master: text, up: text, embedded: text });

/** What etcd's flags have in common. */
export const ETCD = { modes: MEMBER_MODES, lastWins: true } as const;
