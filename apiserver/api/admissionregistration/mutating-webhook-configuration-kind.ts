import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { webhooksV1beta1 } from '../stored-versions/webhooks.ts';
import { mutatingWebhookConfiguration } from './mutating-webhook-configuration.ts';
import { reservingStaticNames } from './static-names.ts';
import { defaultWebhooks, validateWebhooks } from './webhook-rules.ts';
import { webhookWarnings } from './webhook-warnings.ts';

/** MutatingWebhookConfiguration. Source: Kubernetes admissionregistration/v1, registry/admissionregistration. */
export const mutatingWebhookConfigurations = defineKind(mutatingWebhookConfiguration, {
  plural: 'mutatingwebhookconfigurations',
  categories: ['api-extensions'],
  scope: 'Cluster',
  variants: reservingStaticNames(),
  warnings: webhookWarnings,
  metadataChecks: { onUpdate: ['create'], onStatus: [], finalizersNeedDomain: false },
  olderVersions: { v1beta1: webhooksV1beta1 },
  undelete: { wave: 'last' },
  generationOf: ({ webhooks }) => webhooks ?? null,
  defaults: (configuration) => {
    defaultWebhooks(configuration);
    for (const webhook of configuration.webhooks ?? []) webhook.reinvocationPolicy ??= 'Never';
  },
  validate: (configuration) => validateWebhooks(configuration),
  validateUpdate: validateWebhooks,
  strategy: { allowUnconditionalUpdate: false },
  columns: [
    nameColumn,
    column('Webhooks', 'Number of webhooks in the configuration.', ({ webhooks }) => webhooks?.length ?? 0, {
      type: 'integer',
    }),
    ageColumn,
  ],
});
