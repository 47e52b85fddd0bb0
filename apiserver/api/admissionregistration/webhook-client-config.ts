import { bytes, type Infer, int32, message, shape, text } from '../../scheme/shapes.ts';

export const serviceReference = shape(
  'io.k8s.api.admissionregistration.v1.ServiceReference',
  'Reference to the Service that fronts a webhook.',
  {
    namespace: text(1, 'Namespace of the Service.', { required: true }),
    name: text(2, 'Name of the Service.', { required: true }),
    path: text(3, 'URL path to which requests are sent. Optional.', { optional: true }),
    port: int32(4, 'Port of the Service, from 1 to 65535. Defaults to 443.', { optional: true }),
  },
);
export type ServiceReference = Infer<typeof serviceReference>;

export const webhookClientConfig = shape(
  'io.k8s.api.admissionregistration.v1.WebhookClientConfig',
  'Settings for the TLS connection to a webhook.',
  {
    url: text(
      3,
      'HTTPS URL of the webhook, without user info, query or fragment. ' +
        'Exactly one of `url` and `service` must be set.',
      { optional: true },
    ),
    service: message(
      1,
      serviceReference,
      'Service that fronts the webhook. Exactly one of `url` and `service` must be set.',
      { optional: true },
    ),
    caBundle: bytes(
      2,
      "PEM-encoded CA certificates that verify the server's certificate. " +
        "If unset, the system's trusted roots are used.",
    ),
  },
);
export type WebhookClientConfig = Infer<typeof webhookClientConfig>;
