// Files of the API server read objects on the types of their kinds (`deployment.spec.replicas`), so that a misspelt
// field does not compile. Reading a field by its name (`textAt(value, 'spec', 'replicas')`) is for JSON that no type
// describes: only the modules and files here may do it.
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

const READS_UNKNOWN_JSON = {
  scheme: 'bodies before they are decoded',
  apply: 'patches',
  handlers: 'patches and bodies before they are decoded',
  audit: 'bodies before they are decoded',
  aggregation: 'documents of other API servers',
  webhooks: 'answers of webhooks, kubeconfig files',
  'admission/configuration': 'configuration files',
  'admission/extensions': 'answers of webhooks',
  'admission/plugins/image-policy.ts': 'answers of a webhook',
  'admission/plugins/webhooks.ts': 'reviews for webhooks',
  'authn/oidc': 'documents of identity providers',
  'authn/token-webhook.ts': 'answers of a webhook',
  'authz/webhook.ts': 'answers of a webhook',
  'controller-runner/aggregated-reads.ts': 'errors of other API servers',
  'crd/conversion': 'answers of webhooks',
  'crd/scale.ts': 'fields of custom resources that a CRD names',
  'registry/own-writes.ts': 'the indexed fields that a definition names',
  '../history/fork': "another cluster's objects, of any kind and version",
  '../history/revert': 'objects of every kind and version, including custom ones',
  '../workloads/controllers/autoscaling/metrics-client.ts': 'responses of the metrics APIs',
};

const IMPORTS_READER = /import \{[^}]*\b(?:at|textAt)\b[^}]*\} from '[./]*(?:apiserver\/)?(?:scheme\/)?json\.ts'/;

/** Returns one line for each file that reads fields by name without a reason in the table. @param {string} root */
export function checkTypedReads(root) {
  const places = Object.keys(READS_UNKNOWN_JSON).map((place) => posix.join('apiserver', place));
  return ['apiserver', 'history', 'workloads']
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true }).map((path) => `${folder}/${path}`))
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => path.endsWith('.ts') && !places.some((place) => path === place || path.startsWith(`${place}/`)))
    .filter((path) => IMPORTS_READER.test(readFileSync(join(root, path), 'utf8')))
    .map(
      (path) =>
        `${path}: reads fields by name. Use the type of the kind (object as Deployment); JSON that no type describes has its reason in tools/typed-reads.mjs`,
    );
}
