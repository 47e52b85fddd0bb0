import { hostname } from 'node:os';
import { writePrivate } from '../apiserver/pki/store.ts';
import type { KvClient } from '../client/kv-client.ts';
import { type ApiServerSettings, apiServerSettings } from '../config/apiserver/options.ts';
import { memberOptions } from '../config/member/options.ts';
import type { Notice } from '../config/member/sources.ts';
import { UsageError } from '../config/usage-error.ts';
import { nodeClock } from '../io/node/clock.ts';
import { nodeDisk } from '../io/node/disk.ts';
import { MasterApiServer } from './api-server.ts';
import { servingHosts } from './apiserver/run.ts';
import { auditOwn, recordQueued } from './audit/queue.ts';
import { writeClusterSettings } from './cluster-settings.ts';
import { checkManaged, deriveApiServerSettings, hostOf, URL_SETTINGS } from './derived-settings.ts';
import { assertNotForeign, readRecord, writeRecord } from './directory.ts';
import { prepareForNodes } from './join/node-token.ts';
import { createToken, joinCommand, tokenText } from './join/token.ts';
import { MASTER_LIMITS } from './limits.ts';
import { finishReplacing, placeAuthorities, readAuthorities } from './pki/authorities.ts';
import { masterLeaves, writeAdminKubeconfig } from './pki/credentials.ts';
import { ensureLeaves, type Leaf } from './pki/leaves.ts';
import { keepRenewed } from './pki/renewal.ts';
import { forgetRotation } from './pki/rotation.ts';
import { type MasterCommand, namesOf, planMaster } from './plan.ts';
import { lockedDirectory } from './process/locked-directory.ts';
import { createLogger, logNotices } from './process/log.ts';
import { checkDirectory } from './process/preflight.ts';
import { runUntilStopped } from './process/shutdown.ts';
import { repeatTasks, startUpkeep } from './upkeep.ts';
import { type Master, startVoter, updateRecord } from './voter.ts';

/** Stops one part of a master. */
type Stop = () => unknown;

/**
 * Runs a master until it is stopped, and returns the exit code. At the first start it creates or joins a cluster.
 * Errors: UsageError before anything is written; ExitError.
 */
export async function runMaster(command: MasterCommand, notices: readonly Notice[]): Promise<number> {
  const { paths } = command;
  checkManaged(command.settings);
  // The flags for URLs need certificates, which do not exist yet; `checkManaged` has checked them.
  const { log } = memberOptions(command.settings.without(URL_SETTINGS));
  assertNotForeign(paths);
  checkDirectory('data-dir', paths.root);
  const known = readRecord(paths);
  const say = (line: string): void => createLogger(log, {}).info({}, line);
  if (command.settings.has('restore')) await (await import('./restore.ts')).restoreMaster(command, say);
  const plan = await planMaster(command, say);
  const logger = createLogger(log, { server: plan.record.address });
  logNotices(logger, notices);
  const lock = await lockedDirectory(paths.root);
  const stops: Stop[] = [() => lock.release()];
  const stop = async (): Promise<void> => {
    for (const each of stops.splice(0).reverse()) await each();
  };
  try {
    if (readRecord(paths)?.state !== known?.state)
      throw new UsageError(`--data-dir: another process has just used ${paths.root}`);
    if (plan.authorities !== undefined) await placeAuthorities(paths, plan.authorities);
    await finishReplacing(paths);
    readAuthorities(paths);
    const master: Master = { paths, record: await writeRecord(paths, plan.record), settings: command.settings, logger };
    await writeClusterSettings(command, master.record);
    const settings = apiServerSettings(deriveApiServerSettings(command.settings, master));
    const leaves = leavesOf(master, settings);
    const { issued } = await ensureLeaves(leaves);
    if (known !== undefined && issued.length > 0) await auditOwn(master, { verb: 'post', path: 'certificates/rotate' });
    const member = await startVoter(master, namesOf(command.settings, master.record));
    stops.push(() => member.close());
    const server = new MasterApiServer(master, { settings, leaves, kv: member.kv });
    stops.push(() => server.close());
    await server.start();
    stops.push(startRenewal(master, leaves));
    const ready = server.ready().then(async () => {
      await announce(master, member.kv);
      stops.push(...startTasks(master, { kv: member.kv, server, leaves }));
    });
    const failed = ready.then(
      () => member.ended,
      (error: unknown) => ({ code: 1, reason: `cannot complete the start: ${String(error)}` }),
    );
    const ended = Promise.race([member.ended, server.ended, failed]);
    return await runUntilStopped(stop, {
      logger,
      ended,
      delayMs: settings.tuning.shutdownDelayMs,
      ready: ready.catch(() => new Promise<void>(() => {})),
    });
  } finally {
    await stop();
  }
}

function startTasks(
  master: Master,
  { kv, server, leaves }: { readonly kv: KvClient; readonly server: MasterApiServer; readonly leaves: readonly Leaf[] },
): readonly Stop[] {
  const { paths, logger } = master;
  const io = { clock: nodeClock, disk: nodeDisk, logger };
  return [
    startUpkeep({
      ...io,
      paths,
      leaves,
      kv,
      server: {
        get digest() {
          return server.digest;
        },
        restart: () => server.restartWith(readAuthorities(paths)),
      },
      record: () => master.record,
      updateRecord: (change) => updateRecord(master, change),
      audit: (action) => auditOwn(master, action),
    }),
    // Separate, so that a slow audit webhook does not delay a rotation.
    repeatTasks(io, [
      {
        failure: 'cannot record the audit events of commands',
        run: () => recordQueued(master, kv, () => server.audit),
      },
    ]),
  ];
}

function leavesOf({ paths, record, settings: given }: Master, settings: ApiServerSettings): readonly Leaf[] {
  const urls = [record.clientUrl, record.peerUrl, ...given.get('advertise-client-urls')];
  const ownName = /^[a-z0-9-]+(?:\.[a-z0-9-]+)*$/i.test(hostname()) ? [hostname()] : [];
  return masterLeaves(paths, {
    apiHosts: [...servingHosts(settings), ...ownName],
    storeHosts: [record.address, ...urls.map(hostOf)],
  });
}

function startRenewal(master: Master, leaves: readonly Leaf[]): Stop {
  const { paths, logger } = master;
  return keepRenewed(leaves, {
    onRenewed: async (renewed) => {
      await writeAdminKubeconfig(paths, master.record.apiUrl);
      logger.info({ files: renewed.map(({ path }) => `${path}.crt`) }, 'renewed certificates');
      await auditOwn(master, { verb: 'post', path: 'certificates/rotate' });
    },
    onError: (error) => logger.error({ err: error }, 'cannot renew certificates'),
  });
}

/** Prints that the master is ready. Only the start that creates the cluster prints a token. */
async function announce(master: Master, kv: KvClient): Promise<void> {
  const { paths, record } = master;
  const lines = [
    `The master ${record.name} is ready at ${record.apiUrl}.`,
    '',
    `  export KUBECONFIG=${paths.kubeconfig}`,
  ];
  if (record.state === 'founding') {
    await adoptAddress(kv, record.peerUrl);
    await forgetRotation(kv);
    // A restored cluster's webhooks may reject these objects; `keelson token create --node` tries again.
    await prepareForNodes(paths).catch((err: unknown) =>
      master.logger.warn({ err }, "cannot create kubeadm's objects"),
    );
    const caPem = readAuthorities(paths)['ca.crt'];
    const token = await createToken(kv, { caPem, nowMs: Date.now(), ttlMs: MASTER_LIMITS.tokenTtlMs });
    await auditOwn(master, { verb: 'post', path: 'tokens', details: { joins: 'master', 'token-id': token.id } });
    await writePrivate(paths.token, `${tokenText(token)}\n`);
    await updateRecord(master, { state: 'member' });
    lines.push(
      '',
      'To add a master within 24 hours, run on its machine:',
      '',
      `  ${joinCommand(record.apiUrl, token)}`,
    );
  }
  process.stdout.write(`${lines.join('\n')}\n`);
}

/**
 * Updates the member's peer URL. A restored store has the URL given to the restore command, at which joining masters
 * cannot reach it.
 */
async function adoptAddress(kv: KvClient, peerUrl: string): Promise<void> {
  const { header, members } = await kv.memberList({ linearizable: true });
  const own = members.find(({ ID }) => ID === header?.memberId);
  if (own !== undefined && own.peerURLs.join() !== peerUrl) await kv.memberUpdate({ ID: own.ID, peerURLs: [peerUrl] });
}
