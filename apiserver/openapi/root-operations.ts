import type { Schema } from '../scheme/schema.ts';
import { shape, text } from '../scheme/shapes.ts';
import { apiGroupListShape, apiGroupShape, apiResourceListShape, apiVersionsShape } from './discovery-shapes.ts';
import { goGroupVersion, prefixOf, tagOf } from './operations.ts';

/** A GET of a path that names no object: discovery, the version, the keys of the token issuer. */
export interface RootOperation {
  readonly path: string;
  readonly id: string;
  readonly tag: string;
  readonly description: string;
  readonly answer: Schema;
  readonly produces: readonly string[];
}

const produces = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf'];

const versionInfo = shape('io.k8s.apimachinery.pkg.version.Info', 'Version and build information of the API server.', {
  major: text(1, 'Major version of the Kubernetes API that the server implements.', { required: true }),
  minor: text(2, 'Minor version of the Kubernetes API that the server implements.', { required: true }),
  gitVersion: text(3, 'Full semantic version of the server.', { required: true }),
  gitCommit: text(4, 'Git commit that the server was built from.', { required: true }),
  gitTreeState: text(5, 'State of the source tree at build time: clean or dirty.', { required: true }),
  buildDate: text(6, 'Time at which the server was built.', { required: true }),
  goVersion: text(7, 'Go version, reported for compatibility with Kubernetes clients.', { required: true }),
  compiler: text(8, 'Compiler or runtime that the server uses.', { required: true }),
  platform: text(9, 'Operating system and CPU architecture, such as `linux/amd64`.', { required: true }),
  emulationMajor: text(10, 'Major version of the Kubernetes release that the server emulates.'),
  emulationMinor: text(11, 'Minor version of the Kubernetes release that the server emulates.'),
  minCompatibilityMajor: text(12, 'Major version of the oldest release that the server is compatible with.'),
  minCompatibilityMinor: text(13, 'Minor version of the oldest release that the server is compatible with.'),
});

const FIXED: readonly RootOperation[] = [
  {
    path: '/api/',
    id: 'getCoreAPIVersions',
    tag: 'core',
    description: 'Lists the versions of the core API group.',
    answer: apiVersionsShape,
    produces,
  },
  {
    path: '/apis/',
    id: 'getAPIVersions',
    tag: 'apis',
    description: 'Lists the API groups and their versions.',
    answer: apiGroupListShape,
    produces,
  },
  {
    path: '/version/',
    id: 'getCodeVersion',
    tag: 'version',
    description: 'Returns the version of the API server.',
    answer: versionInfo,
    produces: ['application/json'],
  },
  {
    path: '/.well-known/openid-configuration/',
    id: 'getServiceAccountIssuerOpenIDConfiguration',
    tag: 'WellKnown',
    description: 'Returns the OpenID configuration of the ServiceAccount token issuer.',
    answer: { type: 'string' },
    produces: ['application/json'],
  },
  {
    path: '/openid/v1/jwks/',
    id: 'getServiceAccountIssuerOpenIDKeyset',
    tag: 'openid',
    description: 'Returns the public keys that verify ServiceAccount tokens.',
    answer: { type: 'string' },
    produces: ['application/jwk-set+json'],
  },
];

interface GroupVersion {
  readonly group: string;
  readonly version: string;
}

/** Returns the operations above the group versions: the fixed ones, and one for each group. */
export function rootOperations(served: readonly GroupVersion[]): readonly RootOperation[] {
  const groups = [...new Set(served.map(({ group }) => group))].filter((group) => group !== '');
  return FIXED.concat(
    groups.map((group) => {
      const name = goGroupVersion({ group, version: '' });
      const tag = name.slice(0, 1).toLowerCase() + name.slice(1);
      const description = 'Returns the versions of the API group.';
      return { path: `/apis/${group}/`, id: `get${name}APIGroup`, tag, description, answer: apiGroupShape, produces };
    }),
  );
}

/** Returns the operation that lists the resources of a group version. */
export const resourcesOperation = (served: GroupVersion): RootOperation => ({
  path: `${prefixOf(served)}/`,
  id: `get${goGroupVersion(served)}APIResources`,
  tag: tagOf(served),
  description: 'Lists the resources of the group version.',
  answer: apiResourceListShape,
  produces,
});
