import { awaitTurn, retryRollout, withRolloutIo } from '../rollout/command.ts';
import { runAudited } from '../state/audit/queue.ts';
import type { MasterMachine } from '../state/directory.ts';
import { nextVersion, openRecord, writeVersions } from '../state/settings/record.ts';
import { nameArchive } from './naming.ts';

/** Gives up the archives that a recovery could not check, and returns their URLs. Errors: UsageError, ExitError. */
export async function forgetArchives(
  machine: MasterMachine,
  { isDryRun, print }: { readonly isDryRun: boolean; readonly print: (line: string) => void },
): Promise<readonly string[]> {
  const forget = (): Promise<readonly string[]> =>
    withRolloutIo(machine, { what: 'cannot give up the archive', print }, (io) =>
      retryRollout(async () => {
        const { settings: seen } = await awaitTurn(io, 'settings');
        const sealKey = io.sealKey();
        if (seen.record?.hasUnchecked !== true) return [];
        const { current, change } = openRecord(seen.record, sealKey) ?? {};
        if (current === undefined || change !== undefined) return undefined;
        const next = { ...current, version: nextVersion(seen), unchecked: undefined };
        if (!isDryRun && !(await writeVersions(io.kv, { current: next }, { seen, sealKey }))) return undefined;
        return (current.unchecked ?? []).map(({ values }) => nameArchive(values));
      }),
    );
  return isDryRun ? forget() : runAudited(machine, { verb: 'post', path: 'backup/forget' }, forget);
}
