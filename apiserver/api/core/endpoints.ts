import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { objectReference } from './references.ts';

export const endpointAddress = shape(
  'io.k8s.api.core.v1.EndpointAddress',
  'A single backend address of a Service.',
  {
    ip: text(1, 'IP address of the endpoint. Must not be unspecified, loopback or link-local.', { required: true }),
    hostname: text(3, 'Hostname of the endpoint, used in DNS records. Must be a DNS label.'),
    nodeName: text(4, 'Name of the node that hosts the endpoint.', { optional: true }),
    targetRef: message(2, objectReference, 'Object that provides the endpoint, usually a Pod.', { optional: true }),
  },
  { mapType: 'atomic' },
);
export type EndpointAddress = Infer<typeof endpointAddress>;

export const endpointPort = shape(
  'io.k8s.api.core.v1.EndpointPort',
  'A port that the endpoints expose.',
  {
    name: text(1, 'Name of the port, matching that of the Service port. Optional if there is only one port.'),
    port: int32(2, 'Port number on the endpoints.', { required: true }),
    protocol: text(3, 'Protocol of the port: TCP, UDP or SCTP. Defaults to TCP.', { enum: ['SCTP', 'TCP', 'UDP'] }),
    appProtocol: text(
      4,
      'Application protocol of the port, as a hint for proxies: an IANA service name or a prefixed name such as ' +
        '`kubernetes.io/h2c`.',
      { optional: true },
    ),
  },
  { mapType: 'atomic' },
);
export type EndpointPort = Infer<typeof endpointPort>;

export const endpointSubset = shape(
  'io.k8s.api.core.v1.EndpointSubset',
  'A set of addresses that expose the same ports.',
  {
    addresses: list(1, endpointAddress, 'Addresses that are ready to receive traffic.', { listType: 'atomic' }),
    notReadyAddresses: list(
      2,
      endpointAddress,
      'Addresses that are not ready, for example because their Pods are starting or failing a readiness probe.',
      { listType: 'atomic' },
    ),
    ports: list(3, endpointPort, 'Ports that each of the addresses exposes.', { listType: 'atomic' }),
  },
);
export type EndpointSubset = Infer<typeof endpointSubset>;

export const endpoints = kind(
  'io.k8s.api.core.v1.Endpoints',
  { group: '', version: 'v1', kind: 'Endpoints' },
  'Endpoints lists the backend addresses of the Service of the same name. Deprecated: use EndpointSlice instead.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    subsets: list(2, endpointSubset, 'Backend addresses, grouped by the ports that they expose.', {
      listType: 'atomic',
    }),
  },
);
export type Endpoints = Infer<typeof endpoints>;
