import { type AdmissionServices, DEFAULT_ADMISSION_SETTINGS } from '../../../apiserver/admission/services.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import { BASELINE_FEATURES } from '../../../apiserver/scheme/features.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { fakeCluster } from '../controllers/fake-registry.ts';
import { seededRandom } from '../kit/seeded-random.ts';

/** Returns the services of an empty cluster that allows everything, with the test's overrides. */
export const fakeServices = (own: Partial<AdmissionServices>): AdmissionServices => ({
  features: BASELINE_FEATURES,
  objects: { find: async () => undefined, list: async () => [] },
  namespaces: {
    cached: () => undefined,
    live: async (name) => ({ metadata: { name } }),
  },
  createNamespace: async () => undefined,
  authorizer: {
    name: 'all',
    authorize: async () => ({ decision: 'allow', reason: '' }),
    rulesFor: async () => ({ rules: [], incomplete: false, error: '' }),
  },
  catalog: new Catalog(),
  registry: fakeCluster().registry,
  settings: DEFAULT_ADMISSION_SETTINGS,
  clock: machineClock,
  random: seededRandom(),
  ...own,
});
