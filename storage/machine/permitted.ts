import type { StoreError } from '../../base/store-error.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import type { Identity } from '../../proto/gen/command.ts';
import {
  checkAuthenticated,
  checkDeleteRange,
  checkLeaseKeys,
  checkPut,
  checkRoot,
  checkTxn,
} from '../auth/authorize.ts';
import type { State } from './state.ts';

/**
 * Returns an error unless `identity` may run the command. It is checked again at apply time, because permissions may
 * have changed since the command was proposed.
 */
export function checkCommand(state: State, identity: Identity | undefined, body: CommandBody): StoreError | undefined {
  const { auth, lessor } = state;
  if (!auth.enabled || identity === undefined) return undefined;
  const rights = { auth, identity };
  switch (body.case) {
    case 'put':
      return checkPut(rights, lessor, body.put);
    case 'deleteRange':
      return checkDeleteRange(rights, body.deleteRange);
    case 'txn':
      return checkTxn(rights, lessor, body.txn);
    case 'leaseGrant':
      return checkAuthenticated(rights);
    case 'leaseRevoke':
      return checkAuthenticated(rights) ?? checkLeaseKeys(rights, 'write', lessor, body.leaseRevoke.ID);
    case 'auth':
      return body.auth.change?.case === 'authenticate' ? undefined : checkRoot(rights);
    case 'compaction':
    case 'revisionRaise':
    case 'alarm':
    case 'leaseTimes':
    case 'takeover':
    case 'clusterFormat':
    case 'stateHashMark':
    case 'stateHashVote':
    case 'memberAdd':
    case 'memberPromote':
    case 'memberRemove':
    case 'memberUpdate':
    case 'memberAttributes':
      return checkRoot(rights);
  }
}
