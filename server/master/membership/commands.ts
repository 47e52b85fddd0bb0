import { createFailure } from '../../../config/usage-error.ts';
import type { KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { CALL } from '../../host/limits.ts';
import { using } from '../../host/wait.ts';
import { type RemoveOptions, removeMember } from '../../membership/remove.ts';
import { assertWell, leaderAsSeenBy, remove } from '../../membership/steps.ts';
import { explainErrors } from '../../process/explain.ts';
import { runAudited } from '../state/audit/queue.ts';
import {
  type MasterMachine,
  placeRecord,
  requireRecord,
  storeAccess,
  whileStopped,
  writeRecord,
} from '../state/directory.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { connectTo } from '../state/store-client.ts';

interface RebuildOptions {
  /** The other masters, if they differ from those that this one last saw. */
  readonly endpoints?: readonly string[] | undefined;
  readonly print: (line: string) => void;
}

/**
 * Prepares a stopped master whose store is damaged or missing to join again, with its keys and under a new member ID.
 * It can be repeated after an interruption. Errors: UsageError; ExitError unless all other masters are healthy.
 */
export function rebuildMaster(machine: MasterMachine, options: RebuildOptions): Promise<void> {
  const { disk, clock } = machine;
  return whileStopped(machine, async () => {
    const others = await leaveCluster(machine, options);
    // The record's spare moves with the store, and may be its only intact copy.
    const record = requireRecord(machine);
    await placeRecord(machine, record);
    // A joining master deletes its store, so the record changes last.
    if (await disk.exists(machine.store)) {
      const aside = `${machine.store}.damaged-${Math.floor(clock.wallMs())}`;
      await disk.rename(machine.store, aside);
      await disk.syncDirectory(machine.root);
      options.print(`the old data is in ${aside}: delete it when you no longer need it`);
    }
    const { name } = await writeRecord(machine, { ...record, state: 'joining', others }, record);
    options.print(`start ${name} with its usual command line: it copies the data from the other masters`);
  });
}

/** Removes the master's member, and returns the client URLs of the other voters. */
async function leaveCluster(machine: MasterMachine, options: RebuildOptions): Promise<readonly string[]> {
  const record = requireRecord(machine);
  const { name, peerUrl } = record;
  const { endpoints = record.others, print } = options;
  if (endpoints.length === 0)
    throw createFailure(
      `${name} knows no other master. If others have just joined, pass their client URLs with --endpoints. If it is the only master, restore a backup. Nothing was done`,
      { action: 'restore' },
    );
  const connect = (...urls: readonly string[]): KvClient => connectTo(machine, urls);
  return using(connect(...endpoints), async (cluster) => {
    const steps = { cluster, connect, clock: machine.clock, name, peerUrl, timeoutMs: MASTER_LIMITS.callMs, print };
    const { members } = await explainErrors(
      cluster.memberList({ linearizable: true }, CALL),
      'nothing was done, because the other masters are unreachable or have no quorum (see keelson cluster recover)',
    );
    const own = members.find(({ peerURLs }) => peerURLs.includes(peerUrl));
    const others = members.filter((member) => member !== own && !member.isLearner);
    await assertWell(steps, others);
    if (own !== undefined && (await leaderAsSeenBy(steps, own)) !== undefined)
      throw createFailure(`a master runs at ${peerUrl} on another directory. Nothing was done`);
    if (own !== undefined)
      await runAudited(machine, { verb: 'delete', path: 'masters', details: { target: name } }, () =>
        remove(steps, own),
      );
    return others.flatMap(({ clientURLs }) => clientURLs);
  });
}

/** Runs `keelson cluster remove` through a master. `credentials` replace its own. Errors: UsageError, ExitError. */
export function removeMaster(
  machine: MasterMachine,
  options: Pick<RemoveOptions, 'which' | 'isDryRun' | 'print'> & { readonly credentials?: Partial<KvClientOptions> },
): Promise<void> {
  const access = { ...storeAccess(machine, requireRecord(machine)), ...options.credentials };
  const connect = (...endpoints: readonly string[]): KvClient => machine.connect({ ...access, endpoints });
  const run = (): Promise<void> =>
    removeMember({ ...options, clock: machine.clock, endpoints: access.endpoints, connect });
  return options.isDryRun
    ? run()
    : runAudited(machine, { verb: 'delete', path: 'masters', details: { target: options.which } }, run);
}
