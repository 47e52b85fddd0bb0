import { type AdmissionServices, DEFAULT_ADMISSION_SETTINGS } from '../../../apiserver/admission/services.ts';
import type { ClusterObjects } from '../../../apiserver/api/cluster-objects.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import { BASELINE_FEATURES } from '../../../apiserver/scheme/features.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { fakeCluster } from '../controllers/fake-registry.ts';
import { seededRandom } from '../kit/seeded-random.ts';

/** Returns a lookup that finds only namespaces. */
export const findNamespaces =
  (named: (name: string) => KubeObject | undefined): ClusterObjects['find'] =>
  async <T>(kind: string, _namespace: string, name: string) =>
    (kind === 'namespaces' ? named(name) : undefined) as T | undefined;

/** Returns the services of an empty cluster that allows everything, with the test's overrides. */
export const fakeServices = (own: Partial<AdmissionServices>): AdmissionServices => ({
  features: BASELINE_FEATURES,
  objects: { find: findNamespaces((name) => ({ metadata: { name }, status: {} })), list: async () => [] },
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
