import { utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../../server/host/limits.ts';
import { changeSettings, rotateSecretKey } from '../../../server/master/settings/change.ts';
import { reveal, transformersOf } from '../../../server/master/settings/stored-secrets.ts';
import { openRecord, type SettingsRecord } from '../../../server/master/state/settings/record.ts';
import { areKeysSettled, SECRETS_ENCRYPTION } from '../../../server/master/state/settings/secret-keys.ts';
import { type ClusterSettings, NO_KEYS } from '../../../server/master/state/settings/values.ts';
import type { SimMember } from '../sim-member.ts';
import { connect } from './clients.ts';
import { endpointsOf, runCommand, waitForTurn } from './operator.ts';
import { type MasterProcess, PATHS, type Site } from './site.ts';

/** The setting that the operator changes. An API server cannot start if the value ends with its member's ID. */
export const SETTING = 'oidc-client-id';

const COPY = `${PATHS.pki}/settings.json`;
const SECRETS = { group: '', resource: 'secrets' };
const RANGE = { ...EMPTY_RANGE_REQUEST, key: '/registry/secrets/', rangeEnd: '/registry/secrets0' };

/** Returns a machine's copy of the cluster's settings. */
export function copyOf({ disk }: SimMember): ClusterSettings {
  const content = disk.contentOf(COPY);
  if (content === undefined) return { version: 0, values: {}, pinned: [], keys: NO_KEYS };
  return JSON.parse(utf8Text(content)) as ClusterSettings;
}

/** Replaces that copy durably. */
export const writeCopy = ({ disk }: MasterProcess, settings: ClusterSettings): Promise<void> =>
  disk.writeFileAtomically(COPY, utf8Bytes(JSON.stringify(settings)));

/** Returns the key in a machine's `seal.key`. */
export const sealKeyOf = ({ disk }: SimMember): string =>
  utf8Text(disk.contentOf(`${PATHS.pki}/seal.key`) ?? new Uint8Array());

/** Changes a setting again and again, sometimes to a value with which one master cannot start. */
export async function changeValues(site: Site): Promise<void> {
  for (let count = 1; await waitForTurn(site); count++) {
    const { voters, prng } = site;
    const value =
      voters.length > 0 && prng.chance(0.4) ? `${count}-breaks-${prng.pick(voters).ID.toString(16)}` : `${count}`;
    await runCommand(site, `config set ${value}`, async (at, say) => {
      await changeSettings(changeIoOf(site, at, say), { [SETTING]: value });
      site.record({ type: 'changeReported', master: at.machine.name, value });
    });
  }
}

/** Switches the encryption of Secrets on, and then rotates its key again and again. */
export async function rotateSecrets(site: Site): Promise<void> {
  while (await waitForTurn(site))
    await runCommand(site, 'secrets rotate', async (at, say) => {
      const io = changeIoOf(site, at, say);
      if (copyOf(at.machine).values[SECRETS_ENCRYPTION] === 'true') say(`done: ${await rotateSecretKey(io)}`);
      else await changeSettings(io, { [SECRETS_ENCRYPTION]: 'true' });
    });
}

/** Writes Secrets as the API servers do, each with its own keys. */
export async function writeSecrets(site: Site): Promise<void> {
  const { world, prng } = site;
  for (let count = 0; !world.isOver; count++) {
    const { serving, run } = prng.pick([undefined, ...site.serving.filter(({ machine }) => !machine.isPaused)]) ?? {};
    const key = `${RANGE.key}default/${count}`;
    const value = serving && transformersOf(serving.settings)(SECRETS).toStorage(Buffer.from('secret'), key);
    if (value !== undefined) void run?.client?.put({ ...EMPTY_PUT_REQUEST, key, value }, CALL).catch(() => undefined);
    await world.clock.sleep(5 * world.plan.thinkMs * prng.unit());
  }
}

/** Returns the stored Secrets that these settings cannot decrypt, or would encrypt differently. */
export function findStaleSecrets({ store }: Site, settings: ClusterSettings): readonly string[] {
  const plan = store?.range(RANGE);
  const transformer = transformersOf(settings)(SECRETS);
  const rows = plan?.type === 'ready' ? plan.kvs.map(decodeKeyValue) : [];
  return rows.filter(({ key, value }) => reveal(transformer, value, key)?.isStale !== false).map(({ key }) => key);
}

/** Reports whether every master can open the record, has copied it, and has nothing left to do for it. */
export function areSettingsAtRest({ store, serving }: Site): boolean {
  const plan = store?.range({ ...EMPTY_RANGE_REQUEST, key: RECORD_KEY });
  const [row] = plan?.type === 'ready' ? plan.kvs : [];
  const record = row && (JSON.parse(utf8Text(decodeKeyValue(row).value)) as SettingsRecord);
  return serving.every(({ machine }) => {
    const { current, change } = openRecord(record, sealKeyOf(machine)) ?? {};
    return current?.version === copyOf(machine).version && change === undefined && areKeysSettled(current);
  });
}

function changeIoOf(site: Site, at: MasterProcess, say: ChangeIo['say']): ChangeIo {
  const clientOf = (urls: readonly string[]): KvClient => connect(site, at, urls);
  return {
    kv: clientOf(endpointsOf(at)),
    clock: at.clock,
    sealKey: sealKeyOf(at.machine),
    responds: (urls) =>
      clientOf(urls)
        .status(CALL)
        .then(
          () => true,
          () => false,
        ),
    say,
  };
}
