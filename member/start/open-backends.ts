import { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import type { BackendPlace } from '../../storage/snapshots/conversion.ts';
import type { DamageReports } from '../background/damage-reports.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import { loadingMeter } from '../progress.ts';
import { DIRECTORY_FORMAT } from './metadata.ts';

type Place = Pick<MemberConfig, 'dataDir'>;

/** Returns where the backends of a data directory are. */
export function backendPlace({ dataDir }: Place, io: Pick<MemberIo, 'disk' | 'backends'>): BackendPlace {
  return { disk: io.disk, dir: `${dataDir}/backend`, store: io.backends };
}

/** Opens a member's backend, after converting one of an earlier format. Errors: see `BackendDirectory.open`. */
export function openBackends(config: Place, io: MemberIo, damage: DamageReports): Promise<BackendDirectory> {
  const { disk, dir, store } = backendPlace(config, io);
  return BackendDirectory.open(disk, dir, store, {
    onDamage: (error) => damage.report(error),
    freeBytes: async () => io.freeDiskBytes?.(dir),
    onConversion: ({ format, totalBytes }) => {
      io.observer?.report({ type: 'convertingDirectory', fromFormat: format, toFormat: DIRECTORY_FORMAT });
      return loadingMeter(io, totalBytes);
    },
  });
}
