import { hostname } from 'node:os';
import { apiServerSettings } from '../../../../config/apiserver/options.ts';
import type { Settings } from '../../../../config/settings.ts';
import { servingHosts } from '../../../apiserver/serving-hosts.ts';
import { hostOf } from '../../../host/url.ts';
import { deriveApiServerSettings } from '../derived-settings.ts';
import type { MasterMachine, MasterRecord } from '../directory.ts';
import { masterLeaves } from './credentials.ts';
import type { Leaf } from './leaves.ts';

/** A master with its directory and all its settings. */
export interface Placed {
  readonly machine: MasterMachine;
  readonly record: MasterRecord;
  readonly settings: Settings;
}

/** Returns the certificates that a master needs for its names and addresses. Errors: UsageError. */
export function leavesOf({ machine, record, settings: given }: Placed): readonly Leaf[] {
  const settings = apiServerSettings(deriveApiServerSettings(given, { machine, record }));
  const urls = [record.clientUrl, record.peerUrl, ...given.get('advertise-client-urls')];
  const ownName = /^[a-z0-9-]+(?:\.[a-z0-9-]+)*$/i.test(hostname()) ? [hostname()] : [];
  return masterLeaves(machine, {
    apiHosts: [...servingHosts(settings), ...ownName],
    storeHosts: [record.address, ...urls.map(hostOf)],
  });
}
