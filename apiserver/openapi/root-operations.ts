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

const versionInfo = shape('io.k8s.apimachinery.pkg.version.Info', 'The version of a server.', {
  major: text(1, 'Major version of the Kubernetes API.', { required: true }),
  minor: text(2, 'Minor version of the Kubernetes API.', { required: true }),
  gitVersion: text(3, 'Full semantic version.', { required: true }),
  gitCommit: text(4, 'Commit of the build.', { required: true }),
  gitTreeState: text(5, 'Whether the sources were modified.', { required: true }),
  buildDate: text(6, 'Time of the build.', { required: true }),
  goVersion: text(7, 'Version of Go.', { required: true }),
  compiler: text(8, 'Compiler or runtime.', { required: true }),
  platform: text(9, 'Operating system and architecture.', { required: true }),
  emulationMajor: text(10, 'Major version that is emulated.'),
  emulationMinor: text(11, 'Minor version that is emulated.'),
  minCompatibilityMajor: text(12, 'Major version of the oldest compatible release.'),
  minCompatibilityMinor: text(13, 'Minor version of the oldest compatible release.'),
});

const FIXED: readonly RootOperation[] = [
  {
    path: '/api/',
    id: 'getCoreAPIVersions',
    tag: 'core',
    description: 'get available API versions',
    answer: apiVersionsShape,
    produces,
  },
  {
    path: '/apis/',
    id: 'getAPIVersions',
    tag: 'apis',
    description: 'get available API versions',
    answer: apiGroupListShape,
    produces,
  },
  {
    path: '/version/',
    id: 'getCodeVersion',
    tag: 'version',
    description: 'get the version',
    answer: versionInfo,
    produces: ['application/json'],
  },
  {
    path: '/.well-known/openid-configuration/',
    id: 'getServiceAccountIssuerOpenIDConfiguration',
    tag: 'WellKnown',
    description: 'get the OpenID configuration of the token issuer',
    answer: { type: 'string' },
    produces: ['application/json'],
  },
  {
    path: '/openid/v1/jwks/',
    id: 'getServiceAccountIssuerOpenIDKeyset',
    tag: 'openid',
    description: 'get the public keys of the token issuer',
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
      const description = 'get information of a group';
      return { path: `/apis/${group}/`, id: `get${name}APIGroup`, tag, description, answer: apiGroupShape, produces };
    }),
  );
}

/** Returns the operation that lists the resources of a group version. */
export const resourcesOperation = (served: GroupVersion): RootOperation => ({
  path: `${prefixOf(served)}/`,
  id: `get${goGroupVersion(served)}APIResources`,
  tag: tagOf(served),
  description: 'get available resources',
  answer: apiResourceListShape,
  produces,
});
