import type { CommandName } from '../../config/command-names.ts';

/**
 * The place whose owner a command becomes when root runs it.
 * - `master`: --data-dir, or else this machine's master.
 * - `installation`, `status`: the same, with the directory of `keelson up` as a later or an earlier default.
 * - `client`: the master, unless a kubeconfig selects the cluster. With a flag that selects an archive, as `reader`.
 * - `reader`: the master, unless only --backup-url selects the archive.
 * - `server`, `restore`: the data directory, which may not exist yet.
 * - `archive`: the directory of --backup-url.
 * - `none`: it only takes the unit's variables.
 * - `caller`: it has nothing to do with the unit, or needs root.
 */
export type Place =
  | 'master'
  | 'installation'
  | 'status'
  | 'client'
  | 'reader'
  | 'server'
  | 'restore'
  | 'archive'
  | 'none'
  | 'caller';

const PLACES: Readonly<Record<Exclude<CommandName, `chaos ${string}`>, Place>> = {
  adopt: 'master',
  apiserver: 'caller',
  'backup drill': 'reader',
  'backup follow': 'caller',
  'backup list': 'reader',
  'backup forget': 'master',
  'backup now': 'master',
  'backup prune': 'archive',
  'backup remove': 'archive',
  'backup repair': 'archive',
  'backup restore': 'restore',
  'backup verify': 'reader',
  balance: 'caller',
  'certs list': 'installation',
  'certs revoke': 'master',
  'certs rotate': 'installation',
  check: 'client',
  'check-store': 'none',
  'cluster rebuild': 'master',
  'cluster recover': 'master',
  'cluster remove': 'master',
  'cluster replace': 'caller',
  'cluster shrink': 'caller',
  'cluster resume': 'master',
  completion: 'caller',
  'config diff': 'master',
  'config get': 'master',
  'config set': 'master',
  'config unset': 'master',
  console: 'client',
  'controllers resume': 'master',
  diff: 'client',
  down: 'caller',
  envtest: 'caller',
  'test-cluster': 'caller',
  fork: 'none',
  history: 'client',
  kubeconfig: 'installation',
  member: 'caller',
  revert: 'client',
  'secrets give-up': 'master',
  'secrets rotate': 'master',
  server: 'server',
  'setup join-commands': 'caller',
  'setup master': 'caller',
  'setup undo': 'caller',
  'setup update': 'caller',
  'setup worker': 'caller',
  'snapshot import': 'restore',
  'snapshot inspect': 'none',
  'snapshot restore': 'restore',
  'snapshot save': 'none',
  'snapshot status': 'caller',
  status: 'status',
  'takeover abandon': 'caller',
  'takeover freeze': 'caller',
  'takeover status': 'caller',
  'takeover switch': 'caller',
  'token create': 'master',
  'token delete': 'master',
  'token generate': 'caller',
  'token list': 'master',
  top: 'client',
  undelete: 'client',
  up: 'caller',
  upgrade: 'master',
  version: 'caller',
};

/** Returns the place of a command, by its full name. */
export const placeOf = (name: string): Place => PLACES[name as keyof typeof PLACES] ?? 'caller';
