import type { Schema } from '../scheme/schema.ts';
import { bool, kind, list, message, shape, text } from '../scheme/shapes.ts';

/** The shapes of discovery, for the documents. Source: Kubernetes meta/v1. */
const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const gvk = (name: string) => ({ group: '', version: 'v1', kind: name });

const groupVersion: Schema = shape(`${META}.GroupVersionForDiscovery`, 'A version of an API group.', {
  groupVersion: text(1, 'Group and version, as `group/version`.', { required: true }),
  version: text(2, 'Version without the group, such as v1.', { required: true }),
});

const serverAddress: Schema = shape(
  `${META}.ServerAddressByClientCIDR`,
  'Server address for the clients in a given IP range.',
  {
    clientCIDR: text(1, 'IP range of the clients, in CIDR notation.', { required: true }),
    serverAddress: text(2, 'Address of the server for these clients, as `host:port`.', { required: true }),
  },
);

const apiResource: Schema = shape(`${META}.APIResource`, 'A resource and the verbs that it supports.', {
  name: text(1, 'Plural name of the resource, as used in URLs.', { required: true }),
  singularName: text(6, 'Singular name of the resource.', { required: true }),
  namespaced: bool(2, 'Whether objects of the resource are namespaced.', { required: true }),
  group: text(8, "API group of the resource's kind. If empty, that of the containing list applies."),
  version: text(9, "API version of the resource's kind. If empty, that of the containing list applies."),
  kind: text(3, "Kind of the resource's objects, such as Pod.", { required: true }),
  verbs: list(4, 'string', 'Verbs that the resource supports, such as get, list and watch.', { required: true }),
  shortNames: list(5, 'string', 'Abbreviations that clients accept for the resource.', { listType: 'atomic' }),
  categories: list(7, 'string', 'Categories that include the resource, such as `all`.', { listType: 'atomic' }),
  storageVersionHash: text(10, 'Opaque hash of the version in which objects are stored. Compare it only for equality.'),
});

export const apiResourceListShape: Schema = kind(
  `${META}.APIResourceList`,
  gvk('APIResourceList'),
  'APIResourceList lists the resources that an API group version serves.',
  {
    groupVersion: text(1, 'Group and version that the list describes, as `group/version`.', { required: true }),
    resources: list(2, apiResource, 'Resources and subresources of the group version.', {
      required: true,
      listType: 'atomic',
    }),
  },
);

export const apiGroupShape: Schema = kind(
  `${META}.APIGroup`,
  gvk('APIGroup'),
  'APIGroup describes an API group and its versions.',
  {
    name: text(1, 'Name of the API group.', { required: true }),
    versions: list(2, groupVersion, 'Served versions of the group, in order of preference.', {
      required: true,
      listType: 'atomic',
    }),
    preferredVersion: message(3, groupVersion, 'Version that clients should prefer.'),
    serverAddressByClientCIDRs: list(
      4,
      serverAddress,
      'Server addresses by client IP range. A client should use the most specific range that matches.',
      { listType: 'atomic' },
    ),
  },
);

export const apiGroupListShape: Schema = kind(
  `${META}.APIGroupList`,
  gvk('APIGroupList'),
  'The API groups that the server supports.',
  {
    groups: list(1, apiGroupShape, 'Served API groups.', { required: true, listType: 'atomic' }),
  },
);

export const apiVersionsShape: Schema = kind(
  `${META}.APIVersions`,
  gvk('APIVersions'),
  'APIVersions lists the versions of the core API group, which is served under `/api`.',
  {
    versions: list(1, 'string', 'Served versions of the core group.', { required: true, listType: 'atomic' }),
    serverAddressByClientCIDRs: list(
      2,
      serverAddress,
      'Server addresses by client IP range. A client should use the most specific range that matches.',
      { required: true, listType: 'atomic' },
    ),
  },
);
