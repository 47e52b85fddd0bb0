import { featuresOf } from '../../../apiserver/scheme/features.ts';
import type { Release } from '../../../apiserver/scheme/releases.ts';
import type { startWholeServer } from '../kit/server.ts';
import type { CaseTable } from './case.ts';

type Wanted = Pick<CaseTable, 'plugins' | 'ranges'>;

/** Equal for tables that one server can answer. */
export const serverKey = ({ plugins = [], ranges = '' }: Wanted): string => `${plugins.join()} ${ranges}`;

/** The settings of the server that a table wants. */
export const settingsFor = ({ plugins, ranges }: Wanted, release: Release): Parameters<typeof startWholeServer>[0] => ({
  tuning: { features: featuresOf(release) },
  ...(plugins === undefined ? {} : { admission: { enable: plugins, disable: ['ServiceAccount'] } }),
  ...(ranges === undefined ? {} : { ranges }),
});

/** The same as flags of a real kube-apiserver. */
export const flagsFor = ({ plugins, ranges }: Wanted): readonly string[] => [
  ...(plugins === undefined ? [] : [`--enable-admission-plugins=${plugins.join()}`]),
  ...(ranges === undefined ? [] : [`--service-cluster-ip-range=${ranges}`]),
  // The server's address must be of the first range's family.
  ...(ranges?.split(',')[0]?.includes(':') ? ['--advertise-address=2001:db8::10'] : []),
];
